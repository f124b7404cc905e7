//! The command line and the events that both peers share with memberlist-agent.

use std::{collections::HashMap, error::Error, fmt::Display, str::FromStr};

pub type Result<T> = std::result::Result<T, Box<dyn Error>>;

pub struct Args {
    /// Whether to print a ping packet instead of running a node.
    pub ping: bool,
    flags: HashMap<String, String>,
}

impl Args {
    /// Accepts any flag, so that one command line starts every kind of node.
    pub fn parse() -> Result<Self> {
        let mut words = std::env::args().skip(1).peekable();
        let ping = words.next_if_eq("ping").is_some();
        let mut flags = HashMap::new();
        while let Some(flag) = words.next() {
            match words.next() {
                Some(value) if flag.starts_with("--") => flags.insert(flag, value),
                _ => return Err(format!("expected --FLAG VALUE at {flag}").into()),
            };
        }
        Ok(Self { ping, flags })
    }

    pub fn optional<T: FromStr<Err: Display>>(&self, flag: &str) -> Result<Option<T>> {
        let value = self.flags.get(flag).map(|text| text.parse()).transpose();
        value.map_err(|error| format!("{flag}: {error}").into())
    }

    pub fn required<T: FromStr<Err: Display>>(&self, flag: &str) -> Result<T> {
        self.optional(flag)?
            .ok_or_else(|| format!("{flag} is required").into())
    }
}

// Rust flushes standard output at each newline, also into a pipe.
pub fn print_event(event: &str) {
    println!(r#"{{"event":"{event}"}}"#);
}

pub fn print_change(event: &str, members: usize) {
    println!(r#"{{"event":"{event}","members":{members}}}"#);
}

pub fn print_hex(packet: &[u8]) {
    packet.iter().for_each(|byte| print!("{byte:02x}"));
    println!();
}
