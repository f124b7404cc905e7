//! A node of the crate foca, on one thread and a blocking socket.

use std::{
    cmp::Reverse,
    collections::BinaryHeap,
    io::ErrorKind::{Interrupted, TimedOut, WouldBlock},
    net::{SocketAddr, UdpSocket},
    num::NonZeroU32,
    time::{Duration, Instant},
};

use foca::{Codec, Config, Foca, Header, Message, Notification, PostcardCodec, Runtime, Timer};
use rand::rngs::SmallRng;
use rust_peers::{Args, Result, print_change, print_event, print_hex};

/// How late a timer may fire. It saves a setsockopt call per packet under load.
const TIMER_SLACK: Duration = Duration::from_millis(1);

struct Host {
    socket: UdpSocket,
    timers: BinaryHeap<Reverse<(Instant, Timer<SocketAddr>)>>,
    members: usize,
    joined: bool,
}

impl Runtime<SocketAddr> for Host {
    fn notify(&mut self, notification: Notification<'_, SocketAddr>) {
        match notification {
            Notification::MemberUp(_) => {
                self.members += 1;
                print_change("join", self.members);
            }
            Notification::MemberDown(_) => {
                self.members -= 1;
                print_change("leave", self.members);
            }
            Notification::Active if !self.joined => {
                self.joined = true;
                print_event("joined");
            }
            Notification::Defunct => eprintln!("the cluster declared this node down"),
            _ => {}
        }
    }

    fn send_to(&mut self, to: SocketAddr, data: &[u8]) {
        if let Err(error) = self.socket.send_to(data, to) {
            eprintln!("send to {to}: {error}");
        }
    }

    fn submit_after(&mut self, timer: Timer<SocketAddr>, after: Duration) {
        self.timers.push(Reverse((Instant::now() + after, timer)));
    }
}

/// The LAN settings probe every 1 s, wait 500 ms, and gossip to 3 members every 200 ms.
fn config(members: usize) -> Config {
    Config::new_lan(NonZeroU32::new(members as u32).unwrap_or(NonZeroU32::MIN))
}

fn print_ping(src: SocketAddr, dst: SocketAddr) -> Result<()> {
    let header = Header {
        src,
        src_incarnation: 0,
        dst,
        message: Message::Ping(1),
    };
    let mut packet = Vec::new();
    PostcardCodec.encode_header(&header, &mut packet)?;
    // Foca's own pings end with a count of piggybacked updates.
    packet.extend(0u16.to_be_bytes());
    print_hex(&packet);
    Ok(())
}

fn main() -> Result<()> {
    let args = Args::parse()?;
    let bind = args.required("--bind")?;
    if args.ping {
        return print_ping(args.required("--from")?, bind);
    }
    let mut host = Host {
        socket: UdpSocket::bind(bind)?,
        timers: BinaryHeap::new(),
        members: 1,
        joined: false,
    };
    let mut configured_for = host.members;
    let rng: SmallRng = rand::make_rng();
    let mut foca = Foca::new(bind, config(1), rng, PostcardCodec);
    print_event("listening");
    print_change("join", host.members);
    if let Some(seed) = args.optional("--join")? {
        foca.announce(seed, &mut host)?;
    }

    let mut packet = [0; 1500];
    let mut timeout: Option<Duration> = None;
    loop {
        // The other implementations scale retransmissions and suspicion by themselves.
        if configured_for != host.members {
            configured_for = host.members;
            foca.set_config(config(host.members))?;
        }
        let next = host.timers.peek().map(|Reverse((due, _))| *due);
        let wait = next.map(|due| due.saturating_duration_since(Instant::now()));
        let outcome = if wait == Some(Duration::ZERO) {
            let Reverse((_, timer)) = host.timers.pop().expect("a timer is due");
            foca.handle_timer(timer, &mut host)
        } else {
            let close = |(old, new): (Duration, _)| old >= new && old - new <= TIMER_SLACK;
            if !timeout.zip(wait).is_some_and(close) {
                timeout = wait;
                host.socket.set_read_timeout(timeout)?;
            }
            match host.socket.recv(&mut packet) {
                Ok(size) => foca.handle_data(&packet[..size], &mut host),
                Err(error) if matches!(error.kind(), WouldBlock | TimedOut | Interrupted) => Ok(()),
                Err(error) => return Err(error.into()),
            }
        };
        if let Err(error) = outcome {
            eprintln!("{error}");
        }
    }
}
