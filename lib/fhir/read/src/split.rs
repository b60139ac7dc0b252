//! Finds the resources in a stream of JSON, one at a time and in bounded memory.
//!
//! ```text
//! file     = (resource | "[" resource… "]")…         on one line each, or on many
//! resource = "{" … "entry": "[" entry… "]" … "}"     a Bundle, if an entry has a resource
//! entry    = "{" … "resource": resource … "}"
//! ```
//! This module only tracks strings and brackets. The resource's parser checks that it is valid JSON.

use plantao_import_items::LINE_BYTES_MAX;
use plantao_import_items::fault::Fault;
use serde::Deserialize;
use serde::de::IgnoredAny;
use std::io::{self, BufRead};
use std::ops::{ControlFlow, Range};

/// The largest resource. It has room for a scan of 12 MiB in Base64.
pub(super) const RESOURCE_BYTES_MAX: usize = 16 << 20;
/// Bundles within Bundles are followed this deep.
const DEPTH_MAX: usize = 8;
/// Bytes kept of an oversized resource: enough to see the name of the next member.
const TAIL_BYTES: usize = 256;

/// The bytes of one resource, and their position in the file.
#[derive(Default)]
pub(super) struct RawResource<'a> {
    pub(super) bytes: &'a [u8],
    /// The bytes are a whole line of NDJSON, without its line feed.
    pub(super) is_line: bool,
    /// The number of the resource's Bundle within the file, from 1, or 0 outside a Bundle.
    pub(super) bundle: u32,
    /// The resource's `fullUrl` in its Bundle, or empty.
    pub(super) full_url: &'a str,
}

/// Damaged text in the place of a resource.
pub(super) struct DamagedText<'a> {
    pub(super) fault: Fault,
    /// The buffered bytes of the damaged text, perhaps with some of its surroundings.
    pub(super) remains: &'a [u8],
}

/// Takes the line on which a resource begins, and the resource or the reason why there is none.
pub(super) type OnRawResource<'a> = &'a mut dyn FnMut(u32, Result<RawResource<'_>, DamagedText<'_>>) -> ControlFlow<()>;

/// Passes every resource of `text` to `on_resource`.
pub(super) fn split_resources(text: &mut dyn BufRead, on_resource: OnRawResource<'_>) -> io::Result<()> {
    let mut splitter = Splitter {
        text,
        on_resource,
        buffer: Vec::new(),
        dropped: 0,
        line: 1,
        first_line: 1,
        spans_lines: false,
        is_ndjson: false,
        bundles: 0,
    };
    loop {
        let result = match splitter.scan_top_value() {
            Err(StopReason::DamagedText(fault)) => splitter.emit_fault(splitter.first_line, fault),
            other => other,
        };
        match result {
            Ok(()) | Err(StopReason::DamagedText(_)) => {}
            Err(StopReason::Done) => return Ok(()),
            Err(StopReason::Io(error)) => return Err(error),
        }
    }
}

/// Why the splitter abandons the current value.
enum StopReason {
    /// The value is not terminated. The next value begins here.
    DamagedText(Fault),
    /// The input has ended, or the caller wants no more.
    Done,
    Io(io::Error),
}

/// The position of a line break within a value.
#[derive(Clone, Copy, PartialEq, Eq)]
enum BreakContext {
    Text,
    Object,
    /// Between resources or entries.
    List,
}

/// A resource whose bytes are in the buffer.
struct BufferedResource {
    line: u32,
    range: Range<usize>,
    /// The resource is a Bundle whose inner resources have been emitted.
    is_emptied: bool,
}

struct Splitter<'a, 'b> {
    text: &'a mut dyn BufRead,
    on_resource: OnRawResource<'b>,
    /// The bytes of the current top-level value, without the resources that have been emitted.
    buffer: Vec<u8>,
    /// The number of bytes dropped from the front of `buffer` because it was full. Positions include them.
    dropped: usize,
    line: u32,
    /// The line on which the innermost open resource begins.
    first_line: u32,
    spans_lines: bool,
    /// An earlier resource filled exactly one line, so a line that leaves its value open is damaged.
    is_ndjson: bool,
    bundles: u32,
}

impl Splitter<'_, '_> {
    fn scan_top_value(&mut self) -> Result<(), StopReason> {
        self.buffer.clear();
        (self.dropped, self.spans_lines, self.first_line) = (0, false, self.line);
        // Concatenated files have a byte order mark in the middle.
        let first = self.buffer_until(|byte| !is_blank(byte) && !matches!(byte, 0xef | 0xbb | 0xbf))?;
        self.buffer.retain(|byte| is_blank(*byte));
        match first.ok_or(StopReason::Done)? {
            b'\n' => self.consume(b'\n'),
            b'[' => self.scan_array()?,
            b'{' => self.scan_top_resource()?,
            _ => return Err(self.skip_bad_line()?),
        }
        Ok(())
    }

    fn scan_top_resource(&mut self) -> Result<(), StopReason> {
        let resource = self.scan_resource(0)?;
        let next = loop {
            match self.buffer_until(|byte| !is_blank(byte) && byte != b',')? {
                Some(b'\n') if self.spans_lines => self.consume(b'\n'),
                next => break next,
            }
        };
        if !matches!(next, None | Some(b'\n' | b'{' | b'[')) {
            return Err(self.skip_bad_line()?);
        }
        let is_line =
            !self.spans_lines && matches!(next, None | Some(b'\n')) && self.buffer.trim_ascii().ends_with(b"}");
        self.is_ndjson |= is_line;
        let range = if is_line { 0..self.position() } else { resource.range.clone() };
        self.emit_resource(&BufferedResource { range, ..resource }, RawResource { is_line, ..RawResource::default() })
    }

    /// Skips the rest of a line that is not a resource. If values span lines, skips to the start of the next value.
    fn skip_bad_line(&mut self) -> Result<StopReason, StopReason> {
        let mut is_ended = self.buffer_until(|byte| byte == b'\n')?.is_some();
        while self.spans_lines && is_ended {
            self.consume(b'\n');
            is_ended = self.peek()? != Some(b'{') && self.buffer_until(|byte| byte == b'\n')?.is_some();
        }
        if self.position() > LINE_BYTES_MAX {
            return Ok(StopReason::DamagedText(Fault::TooLong));
        }
        Ok(StopReason::DamagedText(match std::str::from_utf8(&self.buffer).map(serde_json::from_str::<IgnoredAny>) {
            Err(error) => Fault::NotUtf8 { at: error.valid_up_to() },
            Ok(Err(error)) => Fault::NotJson { column: error.column() },
            Ok(Ok(_)) => Fault::NotFhir,
        }))
    }

    fn scan_array(&mut self) -> Result<(), StopReason> {
        self.consume(b'[');
        let mut has_refused = false;
        loop {
            let start = self.position();
            let line = self.line;
            match self.next_in_list()?.ok_or(StopReason::DamagedText(Fault::Truncated))? {
                b']' => {
                    self.consume(b']');
                    return Ok(());
                }
                b'{' => {
                    let found = self.scan_resource(0)?;
                    self.finish_element(&found, 0, "")?;
                }
                other => {
                    self.skip_foreign_element(other)?;
                    if !std::mem::replace(&mut has_refused, true) {
                        self.emit_fault(line, Fault::NotFhir)?;
                    }
                }
            }
            self.truncate_buffer(start);
        }
    }

    fn scan_resource(&mut self, depth: usize) -> Result<BufferedResource, StopReason> {
        let start = self.position();
        let line = self.line;
        self.first_line = line;
        let mut is_emptied = false;
        let mut nesting = Nesting::default();
        while self.advance_to_member(&mut nesting, b"\"entry\"", b'[')? {
            if depth < DEPTH_MAX {
                is_emptied |= self.scan_bundle_entries(depth)?;
            } else {
                nesting.depth += 1;
                self.consume(b'[');
            }
        }
        Ok(BufferedResource { line, range: start..self.position(), is_emptied })
    }

    /// Emits the resources of a Bundle, and returns whether there were any. A `List`'s entries have none, and stay buffered.
    fn scan_bundle_entries(&mut self, depth: usize) -> Result<bool, StopReason> {
        self.consume(b'[');
        self.bundles = self.bundles.saturating_add(1);
        let bundle = self.bundles;
        let mut has_resources = false;
        loop {
            let start = self.position();
            match self.next_in_list()?.ok_or(StopReason::DamagedText(Fault::Truncated))? {
                b']' => {
                    self.consume(b']');
                    return Ok(has_resources);
                }
                b'{' => {
                    if self.scan_bundle_entry(bundle, depth)? {
                        has_resources = true;
                        self.truncate_buffer(start);
                    }
                }
                other => self.skip_foreign_element(other)?,
            }
        }
    }

    fn scan_bundle_entry(&mut self, bundle: u32, depth: usize) -> Result<bool, StopReason> {
        let start = self.position();
        let mut nesting = Nesting::default();
        let mut resource = None;
        while self.advance_to_member(&mut nesting, b"\"resource\"", b'{')? {
            // An entry that lacks a brace runs into the next one.
            if let Some(BufferedResource { line, .. }) = resource.replace(self.scan_resource(depth + 1)?) {
                self.emit_fault(line, Fault::NotJson { column: 1 })?;
            }
        }
        let Some(found) = resource else { return Ok(false) };
        let full_url = self.full_url(start..found.range.start, found.range.end..self.position());
        self.finish_element(&found, bundle, &full_url.unwrap_or_default())?;
        Ok(true)
    }

    /// Reads `fullUrl` from the parts of an entry before and after its resource.
    fn full_url(&self, before: Range<usize>, after: Range<usize>) -> Option<String> {
        #[derive(Deserialize)]
        struct Entry {
            #[serde(rename = "fullUrl")]
            full_url: Option<String>,
        }
        let entry = [self.buffered(&before)?, b"null", self.buffered(&after)?].concat();
        serde_json::from_slice::<Entry>(&entry).ok()?.full_url
    }

    /// Emits a resource only if another element or the end of the list follows it. A stray brace ends a resource early, and the
    /// truncated resource may say the opposite of the whole.
    fn finish_element(&mut self, found: &BufferedResource, bundle: u32, full_url: &str) -> Result<(), StopReason> {
        match self.next_in_list()? {
            None | Some(b'{' | b']') => {
                self.emit_resource(found, RawResource { bundle, full_url, ..RawResource::default() })
            }
            Some(_) => self.emit_fault(found.line, Fault::NotJson { column: found.range.len() }),
        }
    }

    fn next_in_list(&mut self) -> Result<Option<u8>, StopReason> {
        loop {
            match self.buffer_until(|byte| !is_blank(byte) && byte != b',')? {
                Some(b'\n') => self.consume_line_feed(BreakContext::List)?,
                next => return Ok(next),
            }
        }
    }

    fn skip_foreign_element(&mut self, first: u8) -> Result<(), StopReason> {
        self.consume(first);
        self.buffer_until(|byte| matches!(byte, b'{' | b']' | b'\n')).map(drop)
    }

    /// Scans an object. Returns `true` before the `bracket` that opens the member `name`, or `false` after its end.
    fn advance_to_member(&mut self, nesting: &mut Nesting, name: &[u8], bracket: u8) -> Result<bool, StopReason> {
        loop {
            let stop = self.buffer_until(|byte| nesting.scan_byte(byte, bracket))?;
            match stop.ok_or(StopReason::DamagedText(Fault::Truncated))? {
                b'\n' if nesting.is_in_text => self.consume_line_feed(BreakContext::Text)?,
                b'\n' => self.consume_line_feed(BreakContext::Object)?,
                byte if byte == bracket => {
                    let before_colon = self.buffer.trim_ascii_end().strip_suffix(b":").unwrap_or_default();
                    if before_colon.trim_ascii_end().ends_with(name) {
                        return Ok(true);
                    }
                    nesting.depth += 1;
                    self.consume(byte);
                }
                closing => {
                    self.consume(closing);
                    return Ok(false);
                }
            }
        }
    }

    /// Consumes a line feed within a value, and decides whether the value continues or is a damaged NDJSON line.
    fn consume_line_feed(&mut self, within: BreakContext) -> Result<(), StopReason> {
        let column = self.position();
        let so_far = self.buffer.trim_ascii();
        let is_only_opened = so_far.len() <= 2;
        let may_open_object = matches!(so_far.last(), Some(b'[' | b',' | b':'));
        while let Some(byte @ (b'\n' | b'\r')) = self.peek()? {
            self.consume(byte);
        }
        let begins_resource = self.peek()? == Some(b'{') && within != BreakContext::List;
        let continues = if self.spans_lines {
            !begins_resource || may_open_object
        } else {
            within != BreakContext::Text && !begins_resource && (is_only_opened || !self.is_ndjson)
        };
        self.spans_lines = true;
        if continues { Ok(()) } else { Err(StopReason::DamagedText(Fault::NotJson { column })) }
    }

    /// Emits `resource` with the bytes that were `found`.
    fn emit_resource(&mut self, found: &BufferedResource, resource: RawResource<'_>) -> Result<(), StopReason> {
        if found.is_emptied {
            return Ok(());
        }
        let Some(start) = found.range.start.checked_sub(self.dropped) else {
            return self.emit_fault(found.line, Fault::TooLong);
        };
        let bytes = &self.buffer[start..][..found.range.len()];
        stop_on_break((self.on_resource)(found.line, Ok(RawResource { bytes, ..resource })))
    }

    fn emit_fault(&mut self, line: u32, fault: Fault) -> Result<(), StopReason> {
        stop_on_break((self.on_resource)(line, Err(DamagedText { fault, remains: &self.buffer })))
    }

    /// Buffers bytes up to the first one for which `stops` holds, and returns that byte without consuming it.
    fn buffer_until(&mut self, mut stops: impl FnMut(u8) -> bool) -> Result<Option<u8>, StopReason> {
        loop {
            if self.buffer.len() > RESOURCE_BYTES_MAX {
                self.dropped += self.buffer.drain(..self.buffer.len() - TAIL_BYTES).len();
            }
            let available = self.text.fill_buf().map_err(StopReason::Io)?;
            let available = &available[..available.len().min(LINE_BYTES_MAX)];
            let length = available.iter().position(|byte| stops(*byte)).unwrap_or(available.len());
            let stop = available.get(length).copied();
            let is_over = available.is_empty();
            self.buffer.extend_from_slice(&available[..length]);
            self.text.consume(length);
            if stop.is_some() || is_over {
                return Ok(stop);
            }
        }
    }

    fn peek(&mut self) -> Result<Option<u8>, StopReason> {
        self.buffer_until(|_| true)
    }

    /// Consumes the byte that was just peeked.
    fn consume(&mut self, byte: u8) {
        self.buffer.push(byte);
        self.text.consume(1);
        self.line = self.line.saturating_add(u32::from(byte == b'\n'));
    }

    fn position(&self) -> usize {
        self.dropped + self.buffer.len()
    }

    fn buffered(&self, range: &Range<usize>) -> Option<&[u8]> {
        self.buffer.get(range.start.checked_sub(self.dropped)?..)?.get(..range.len())
    }

    fn truncate_buffer(&mut self, position: usize) {
        self.buffer.truncate(position.saturating_sub(self.dropped));
    }
}

fn stop_on_break(flow: ControlFlow<()>) -> Result<(), StopReason> {
    if flow.is_break() { Err(StopReason::Done) } else { Ok(()) }
}

fn is_blank(byte: u8) -> bool {
    matches!(byte, b' ' | b'\t' | b'\r')
}

/// The scanner's bracket depth and string state within an object.
#[derive(Default)]
struct Nesting {
    depth: u64,
    is_in_text: bool,
    is_escaped: bool,
}

impl Nesting {
    /// Tracks one byte. Returns `true` at a line feed, at the object's end, or at a `bracket` that opens a direct member.
    fn scan_byte(&mut self, byte: u8, bracket: u8) -> bool {
        match byte {
            b'\n' => return true,
            _ if self.is_in_text => self.track_string_byte(byte),
            b'"' => self.is_in_text = true,
            b'}' | b']' if self.depth == 1 => return true,
            _ if byte == bracket && self.depth == 1 => return true,
            b'{' | b'[' => self.depth += 1,
            b'}' | b']' => self.depth -= 1,
            _ => {}
        }
        false
    }

    fn track_string_byte(&mut self, byte: u8) {
        self.is_in_text = self.is_escaped || byte != b'"';
        self.is_escaped = !self.is_escaped && byte == b'\\';
    }
}

/// The same JSON without the white space between its values.
pub fn compact_json(json: &[u8]) -> Vec<u8> {
    let mut nesting = Nesting::default();
    let mut compact = Vec::with_capacity(json.len());
    for &byte in json {
        if nesting.is_in_text {
            nesting.track_string_byte(byte);
        } else if byte.is_ascii_whitespace() {
            continue;
        } else {
            nesting.is_in_text = byte == b'"';
        }
        compact.push(byte);
    }
    compact
}
