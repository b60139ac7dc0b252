//! Generates code for every .proto file, with a compiler in Rust, so that the build needs no `protoc`. It also writes the schema
//! of each request for strict decoding (`src/strict.rs`), and the tables of methods for our own transport (`src/rpc`).

use prost::Message as _;
use prost_types::field_descriptor_proto::Type;
use prost_types::{
    DescriptorProto, EnumDescriptorProto, FileDescriptorSet, MethodDescriptorProto, ServiceDescriptorProto,
};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::{env, fs, path::PathBuf};

const FILES: &[&str] = &[
    "plantao/admin/v1/archive.proto",
    "plantao/admin/v1/certificates.proto",
    "plantao/admin/v1/cluster.proto",
    "plantao/admin/v1/door.proto",
    "plantao/admin/v1/health.proto",
    "plantao/admin/v1/invitations.proto",
    "plantao/admin/v1/keys.proto",
    "plantao/admin/v1/lead.proto",
    "plantao/admin/v1/members.proto",
    "plantao/admin/v1/notices.proto",
    "plantao/admin/v1/outbox.proto",
    "plantao/admin/v1/process.proto",
    "plantao/admin/v1/proof.proto",
    "plantao/admin/v1/quorum.proto",
    "plantao/admin/v1/todo.proto",
    "plantao/admin/v1/upgrade.proto",
    "plantao/peer/v1/archive.proto",
    "plantao/peer/v1/chunks.proto",
    "plantao/peer/v1/evidence.proto",
    "plantao/peer/v1/findings.proto",
    "plantao/peer/v1/keeper.proto",
    "plantao/peer/v1/peer.proto",
    "plantao/peer/v1/succession.proto",
    "plantao/peer/v1/tunnel.proto",
    "plantao/public/v1/agenda.proto",
    "plantao/public/v1/audit.proto",
    "plantao/public/v1/batches.proto",
    "plantao/public/v1/programs.proto",
    "plantao/public/v1/claims.proto",
    "plantao/public/v1/common.proto",
    "plantao/public/v1/computers.proto",
    "plantao/public/v1/condition.proto",
    "plantao/public/v1/consents.proto",
    "plantao/public/v1/directory.proto",
    "plantao/public/v1/door.proto",
    "plantao/public/v1/files.proto",
    "plantao/public/v1/history.proto",
    "plantao/public/v1/images.proto",
    "plantao/public/v1/imports.proto",
    "plantao/public/v1/lock.proto",
    "plantao/public/v1/outbox.proto",
    "plantao/public/v1/oversight.proto",
    "plantao/public/v1/page.proto",
    "plantao/public/v1/patients.proto",
    "plantao/public/v1/people.proto",
    "plantao/public/v1/privacy.proto",
    "plantao/public/v1/records.proto",
    "plantao/public/v1/repositories.proto",
];

/// The plane whose requests may have fields of a later version: its two ends are nodes, which are upgraded one by one.
const LENIENT_PACKAGES: &str = "plantao.peer.";

fn main() {
    for file in FILES {
        println!("cargo:rerun-if-changed={file}");
    }
    let descriptors = protox::compile(FILES, ["."]).expect("the .proto files compile");
    let out = PathBuf::from(env::var_os("OUT_DIR").expect("cargo sets OUT_DIR"));
    fs::write(out.join("descriptors.binpb"), descriptors.encode_to_vec()).expect("OUT_DIR can be written");
    for plane in ["public", "admin"] {
        let package = format!("plantao.{plane}.v1");
        let own = Vec::from_iter(descriptors.file.iter().filter(|file| file.package() == package));
        let is_imported = |name: &str| own.iter().flat_map(|file| &file.dependency).any(|import| import == name);
        let file =
            descriptors.file.iter().filter(|file| file.package() == package || is_imported(file.name())).cloned();
        let of_plane = FileDescriptorSet { file: file.collect() };
        fs::write(out.join(format!("{plane}.binpb")), of_plane.encode_to_vec()).expect("OUT_DIR can be written");
    }
    let contract = Contract::from_descriptors(&descriptors);
    fs::write(out.join("forms.rs"), contract.schema_source()).expect("OUT_DIR can be written");
    let rpc = contract.wire_impls()
        + &unary_impls(&descriptors)
        + &streaming_methods(&descriptors)
        + &contract.common_field_impls()
        + &contract.plain_writes(&descriptors)
        + &plane_modules(&descriptors);
    fs::write(out.join("rpc.rs"), rpc).expect("OUT_DIR can be written");
    tonic_prost_build::configure()
        .bytes(".")
        .btree_map(".plantao.public.v1.Text")
        .codec_path("crate::strict::StrictCodec")
        .compile_fds(descriptors)
        .expect("code is generated");
}

/// The messages and enums, each by its full name, as descriptors write it: `.plantao.public.v1.Slot`.
#[derive(Default)]
struct Contract<'a> {
    messages: BTreeMap<String, &'a DescriptorProto>,
    enums: BTreeMap<String, &'a EnumDescriptorProto>,
    /// Maps each request and response type to whether it is decoded strictly.
    strict_by_message: BTreeMap<String, bool>,
}

impl<'a> Contract<'a> {
    fn from_descriptors(set: &'a FileDescriptorSet) -> Self {
        let mut contract = Self::default();
        for file in &set.file {
            let scope = format!(".{}", file.package());
            file.message_type.iter().for_each(|message| contract.add_message(&scope, message));
            file.enum_type.iter().for_each(|values| contract.add_enum(&scope, values));
            let (strict_requests, strict_responses) = (!file.package().starts_with(LENIENT_PACKAGES), false);
            for method in file.service.iter().flat_map(|service| &service.method) {
                contract.set_strictness(method.input_type(), strict_requests);
                contract.set_strictness(method.output_type(), strict_responses);
            }
        }
        contract
    }

    fn add_message(&mut self, scope: &str, message: &'a DescriptorProto) {
        let name = format!("{scope}.{}", message.name());
        message.nested_type.iter().for_each(|inner| self.add_message(&name, inner));
        message.enum_type.iter().for_each(|values| self.add_enum(&name, values));
        self.messages.insert(name, message);
    }

    fn add_enum(&mut self, scope: &str, values: &'a EnumDescriptorProto) {
        self.enums.insert(format!("{scope}.{}", values.name()), values);
    }

    fn set_strictness(&mut self, name: &str, strict: bool) {
        let before = self.strict_by_message.insert(name.to_owned(), strict);
        assert!(
            before.is_none_or(|before| before == strict),
            "{name} is read strictly in one place and not in another"
        );
    }

    /// Returns the source code of the schemas for strict decoding.
    fn schema_source(&self) -> String {
        let mut text = String::from("// Generated by build.rs from the descriptors.\n");
        let mut wanted: Vec<&str> = Vec::new();
        let mut requests = String::new();
        for (name, strict) in &self.strict_by_message {
            let form = if *strict { format!("Some(&{})", constant_name(name)) } else { "None".to_owned() };
            let path = rust_path(name);
            let _ = writeln!(text, "impl Received for {path} {{ const FORM: Option<&'static Form> = {form}; }}");
            if *strict {
                wanted.push(name);
                let _ = writeln!(requests, "    (\"{name}\", &{}),", constant_name(name));
            }
        }
        let mut written = BTreeSet::new();
        while let Some(name) = wanted.pop() {
            if !written.insert(name) {
                continue;
            }
            let message = self.messages.get(name).unwrap_or_else(|| panic!("{name} is in no file"));
            let mut fields: Vec<_> = message.field.iter().collect();
            fields.sort_by_key(|field| field.number());
            let constant = constant_name(name);
            let _ = writeln!(text, "static {constant}: Form = Form {{ name: {:?}, fields: &[", message.name());
            for field in fields {
                let content = match field.r#type() {
                    Type::Group => panic!("{name}.{}: groups are not read", field.name()),
                    Type::Message => {
                        wanted.push(field.type_name());
                        format!("Content::Message(&{})", constant_name(field.type_name()))
                    }
                    Type::Enum => format!("Content::Enum(&{:?})", self.enum_numbers(field.type_name())),
                    _ => "Content::Plain".to_owned(),
                };
                let _ = writeln!(text, "    Field {{ number: {}, content: {content} }},", field.number());
            }
            let _ = writeln!(text, "] }};");
        }
        let _ = writeln!(text, "#[cfg(test)]\nstatic REQUESTS: &[(&str, &Form)] = &[\n{requests}];");
        text
    }

    fn wire_impls(&self) -> String {
        let implement = |name: &String| {
            format!(
                "impl Wire for {} {{
                    fn write(&self, to: &mut EncodeBuf<'_>) -> Result<(), prost::EncodeError> {{ prost::Message::encode(self, to) }}
                    fn read(from: Bytes) -> Result<Decoded, Status> {{ Decoded::read::<Self>(from) }}
                }}\n",
                rust_path(name)
            )
        };
        self.strict_by_message.keys().map(implement).collect()
    }

    /// Implements `ReadRequest`, `WriteRequest` and `PeerRequest` for the requests that have the field in question.
    fn common_field_impls(&self) -> String {
        let mut text = String::new();
        for name in self.strict_by_message.keys() {
            let Some(method) = self.messages[name].name().strip_suffix("Request") else { continue };
            for field in &self.messages[name].field {
                let (implemented, items) = match (field.name(), field.type_name()) {
                    ("read", ".plantao.public.v1.ReadOptions") => ("ReadRequest", String::new()),
                    ("header", ".plantao.peer.v1.PeerHeader") => ("PeerRequest", String::new()),
                    ("header", ".plantao.public.v1.RequestHeader") => {
                        ("WriteRequest", format!("const METHOD: &'static str = {method:?};"))
                    }
                    _ => continue,
                };
                let (path, kind, field) = (rust_path(name), rust_path(field.type_name()), field.name());
                let function = if field == "read" { "read_options" } else { field };
                let getter = format!("fn {function}(&self) -> Option<&{kind}> {{ self.{field}.as_ref() }}");
                let _ = writeln!(text, "impl {implemented} for {path} {{ {items} {getter} }}");
            }
        }
        text
    }

    /// Returns a macro that lists the public writes whose response is only an outcome. The client makes a method of each.
    fn plain_writes(&self, set: &FileDescriptorSet) -> String {
        let mut writes = String::new();
        let files = set.file.iter().filter(|file| file.package() == "plantao.public.v1");
        for service in files.flat_map(|file| &file.service) {
            let client = format!("v1::{}_client::{}Client", snake_case(service.name()), service.name());
            // The client's `abandon_upload` takes an id instead of a request.
            for method in service.method.iter().filter(|method| method.name() != "AbandonUpload") {
                if let [only] = &self.messages[method.output_type()].field[..]
                    && only.type_name() == ".plantao.public.v1.WriteOutcome"
                    && only.name() == "outcome"
                {
                    let name = method.name();
                    let function = snake_case(method.name());
                    let _ = writeln!(writes, "/// Sends [`{name}`]({client}::{function}).\n{function}({name}Request);");
                }
            }
        }
        format!(
            "/// Calls the given macro with the public writes whose response is only an outcome.
            #[doc(hidden)] #[macro_export]
            macro_rules! with_plain_writes {{ ($then:ident) => {{ $then! {{\n{writes}}} }}; }}\n"
        )
    }

    fn enum_numbers(&self, name: &str) -> Vec<i32> {
        let values = self.enums.get(name).unwrap_or_else(|| panic!("{name} is in no file"));
        values.value.iter().map(|value| value.number()).collect()
    }
}

fn methods_by_path(set: &FileDescriptorSet) -> impl Iterator<Item = (String, &MethodDescriptorProto)> {
    let services = set.file.iter().flat_map(|file| file.service.iter().map(|service| (file.package(), service)));
    services.flat_map(|(package, service)| {
        service.method.iter().map(move |method| (format!("/{package}.{}/{}", service.name(), method.name()), method))
    })
}

fn unary_impls(set: &FileDescriptorSet) -> String {
    let mut text = String::new();
    for (path, method) in methods_by_path(set) {
        // Raft's `PreVote` borrows the request of `Vote`, so only a method's own request can name it.
        let is_own = method.input_type().ends_with(&format!(".{}Request", method.name()));
        if is_own && !method.client_streaming() && !method.server_streaming() {
            let (request, response) = (rust_path(method.input_type()), rust_path(method.output_type()));
            let items = format!("const PATH: &'static str = {path:?}; type Response = {response};");
            let _ = writeln!(text, "impl Unary for {request} {{ {items} }}");
        }
    }
    text
}

fn streaming_methods(set: &FileDescriptorSet) -> String {
    let paths =
        Vec::from_iter(methods_by_path(set).filter(|(_, method)| method.client_streaming()).map(|(path, _)| path));
    format!(
        "/// The paths of the methods whose request is a stream.\npub const STREAMED_REQUESTS: &[&str] = &{paths:?};\n"
    )
}

/// One module for each plane, with a trait and a table for each service.
fn plane_modules(set: &FileDescriptorSet) -> String {
    const IMPORTS: &str =
        "use super::server::{Methods, stream_response, unary_response}; use std::{pin::Pin, sync::Arc};
        use tonic::{Response, Status, codegen::tokio_stream::Stream};";
    let mut text = String::new();
    for plane in ["public", "admin", "peer"] {
        let package = format!("plantao.{plane}.v1");
        let _ = writeln!(text, "/// The services of `{package}`.\npub mod {plane} {{ {IMPORTS}");
        let services = set.file.iter().filter(|file| file.package() == package).flat_map(|file| &file.service);
        let names = Vec::from_iter(services.clone().map(|service| format!("{package}.{}", service.name())));
        let _ = writeln!(text, "/// Their full names.\npub const SERVICES: &[&str] = &{names:?};");
        let error = if plane == "admin" { "super::AdminStatus" } else { "Status" };
        let _ = writeln!(text, "/// The result of a method.\npub type Reply<T> = Result<T, {error}>;");
        let aliases = String::from_iter(services.clone().flat_map(|service| &service.method).map(call_alias));
        let _ = writeln!(text, "/// Each method's request with its metadata.\npub mod call {{ {aliases} }}");
        for service in services {
            let generated = format!("crate::{plane}::v1::{}_server::{}", snake_case(service.name()), service.name());
            text += &service_trait(service, &generated);
            text += &method_table(service, &generated, &package);
        }
        text += "}\n";
    }
    text
}

fn call_alias(method: &MethodDescriptorProto) -> String {
    let message = rust_path(method.input_type());
    let input = if method.client_streaming() { format!("tonic::Streaming<{message}>") } else { message };
    format!("pub type {} = tonic::Request<{input}>;\n", method.name())
}

/// Our trait of a service, and tonic's `generated` trait for each type that implements ours.
fn service_trait(service: &ServiceDescriptorProto, generated: &str) -> String {
    let name = service.name();
    let mut declared = String::new();
    let mut forwarded = String::new();
    for method in &service.method {
        let input = format!("call::{}", method.name());
        let mut output = rust_path(method.output_type());
        if method.server_streaming() {
            let stream = format!("{}Stream", method.name());
            declared += &format!("type {stream}: Stream<Item = Result<{output}, Status>> + Send + 'static;\n");
            forwarded += &format!("type {stream} = <T as {name}>::{stream};\n");
            output = format!("Self::{stream}");
        }
        let function = snake_case(method.name());
        let answer = format!("Result<Response<{output}>, Status>");
        declared +=
            &format!("fn {function}(&self, request: {input}) -> impl Future<Output = Reply<{output}>> + Send;\n");
        forwarded += &format!(
            "fn {function}<'s, 'f>(&'s self, request: {input}) -> Pin<Box<dyn Future<Output = {answer}> + Send + 'f>>
            where 's: 'f {{ Box::pin(async move {{ Ok(Response::new({name}::{function}(self, request).await?)) }}) }}\n"
        );
    }
    format!(
        "pub trait {name}: Send + Sync + 'static {{\n{declared}}}
        impl<T: {name}> {generated} for T {{\n{forwarded}}}\n"
    )
}

/// The function that lists the methods of a service: `agenda` for `AgendaService`.
fn method_table(service: &ServiceDescriptorProto, generated: &str, package: &str) -> String {
    let name = service.name();
    let add = |method: &MethodDescriptorProto| {
        format!(
            "methods.taking_{}(\"/{package}.{name}/{}\", &service, |service, request| service.{}(request), {});\n",
            if method.client_streaming() { "many" } else { "one" },
            method.name(),
            snake_case(method.name()),
            if method.server_streaming() { "stream_response" } else { "unary_response" },
        )
    };
    format!(
        "/// The methods of `{name}`.
        pub fn {}(service: impl {generated}) -> Methods {{
            let (service, mut methods) = (Arc::new(service), Methods::default());
            {}methods
        }}\n",
        snake_case(name).trim_end_matches("_service"),
        String::from_iter(service.method.iter().map(add)),
    )
}

/// `AgendaService` → `agenda_service`
fn snake_case(name: &str) -> String {
    let mut snake = String::new();
    for letter in name.chars() {
        if letter.is_ascii_uppercase() && !snake.is_empty() {
            snake.push('_');
        }
        snake.push(letter.to_ascii_lowercase());
    }
    snake
}

/// `.plantao.public.v1.Slot` → `PLANTAO_PUBLIC_V1_SLOT`
fn constant_name(name: &str) -> String {
    name.trim_start_matches('.').replace('.', "_").to_uppercase()
}

/// `.plantao.public.v1.BookRequest` → `crate::public::v1::BookRequest`
fn rust_path(name: &str) -> String {
    let path = name.strip_prefix(".plantao.").unwrap_or_else(|| panic!("{name} is not ours"));
    assert_eq!(path.split('.').count(), 3, "{name}: what methods take and give stands outside of other messages");
    format!("crate::{}", path.replace('.', "::"))
}
