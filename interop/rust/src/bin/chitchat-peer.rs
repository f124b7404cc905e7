//! A node of the crate chitchat, with the flags, input and output of tests/bench/live/tables.cpp.

use std::{
    sync::atomic::{AtomicUsize, Ordering},
    time::{Duration, UNIX_EPOCH},
};

use chitchat::{
    ChitchatConfig, ChitchatId, ProtocolVersion, spawn_chitchat, transport::UdpTransport,
};
use rust_peers::{Args, Result, print_event};

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let args = Args::parse()?;
    let bind = args.required("--bind")?;
    let report_from: usize = args.required("--report-from")?;
    let config = ChitchatConfig {
        chitchat_id: ChitchatId::new(args.required::<String>("--name")?, 0, bind),
        cluster_id: "bench".into(),
        gossip_interval: Duration::from_millis(200),
        listen_addr: bind,
        seed_nodes: args.optional("--join")?.into_iter().collect(),
        failure_detector_config: Default::default(),
        marked_for_deletion_grace_period: Duration::from_secs(600),
        catchup_callback: None,
        extra_liveness_predicate: None,
        protocol_version: ProtocolVersion::V1, // compresses digests
    };
    let handle = spawn_chitchat(config, Vec::new(), &UdpTransport).await?;
    let node = handle.chitchat();
    let count = AtomicUsize::new(0);
    let _watch = node.lock().await.subscribe_event("", move |change| {
        let entries = count.fetch_add(1, Ordering::Relaxed) + 1;
        let unix_us = UNIX_EPOCH.elapsed().unwrap_or_default().as_micros();
        if change.key == "timed" {
            println!(r#"{{"timed":"{}","unix_us":{unix_us}}}"#, change.value);
        } else if entries >= report_from {
            println!(r#"{{"entries":{entries},"unix_us":{unix_us}}}"#);
        }
    });
    // Chitchat has no join to wait for.
    print_event("listening");
    print_event("joined");
    tokio::task::spawn_blocking(move || {
        for line in std::io::stdin().lines().map_while(|line| line.ok()) {
            if let Some((key, value)) = line.split_once(' ') {
                node.blocking_lock().self_node_state().set(key, value);
            }
        }
    })
    .await?;
    Ok(())
}
