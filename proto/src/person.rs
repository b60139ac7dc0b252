//! Keys of the metadata with which a call names a person; `people.proto` explains them.

pub const SESSION_KEY: &str = "plantao-session";
pub const PROGRAM_KEY: &str = "plantao-program";
pub const UNIT_KEY: &str = "plantao-unit";
pub const USER_ID_KEY: &str = "plantao-user-id";
pub const USER_ROLE_KEY: &str = "plantao-user-role";
pub const USER_NAME_KEY: &str = "plantao-user-name-bin";
