//! A node of the crate memberlist, on tokio's current-thread runtime.

use std::{net::SocketAddr, time::Duration};

use memberlist::{
    Options,
    delegate::{CompositeDelegate, EventKind, SubscribleEventDelegate},
    net::NetTransportOptions,
    proto::{MaybeResolvedAddress, Message, NodeId, Ping, ProtoEncoder},
    tokio::{TokioSocketAddrResolver, TokioTcpMemberlist},
    transport::Node,
};
use rust_peers::{Args, Result, print_change, print_event, print_hex};

fn print_ping(from: SocketAddr, target: Node<NodeId, SocketAddr>) -> Result<()> {
    let ping = Ping::new(1, Node::new("bench".parse()?, from), target);
    let encoder =
        ProtoEncoder::<NodeId, SocketAddr, _>::new(1400).with_messages([Message::Ping(ping)]);
    let packet = encoder.encode().next().ok_or("nothing was encoded")??;
    print_hex(packet.as_slice());
    Ok(())
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let args = Args::parse()?;
    let name: NodeId = args.required("--name")?;
    let bind = args.required("--bind")?;
    if args.ping {
        return print_ping(args.required("--from")?, Node::new(name, bind));
    }
    // The crate's LAN options probe every 500 ms and wait 1 s, the reverse of all others.
    let options = Options::lan()
        .with_probe_interval(Duration::from_secs(1))
        .with_probe_timeout(Duration::from_millis(500));
    let mut transport = NetTransportOptions::<_, TokioSocketAddrResolver, _>::new(name);
    transport.add_bind_address(bind);
    let (sender, events) = SubscribleEventDelegate::unbounded();
    let delegate = CompositeDelegate::new().with_event_delegate(sender);
    let node = TokioTcpMemberlist::with_delegate(delegate, transport, options).await?;
    print_event("listening");
    if let Some(seed) = args.optional("--join")? {
        node.join(MaybeResolvedAddress::Resolved(seed)).await?;
        print_event("joined");
    }

    let mut members = 0;
    while let Ok(event) = events.recv().await {
        match event.kind() {
            EventKind::Join => {
                members += 1;
                print_change("join", members);
            }
            EventKind::Leave => {
                members -= 1;
                print_change("leave", members);
            }
            _ => {}
        }
    }
    Ok(())
}
