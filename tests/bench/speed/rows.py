"""The rows of docs/performance.md and docs/internals/benchmarks.md. Both sides know them by these names."""
ROWS = (
    "decode ping", "decode ack", "decode suspect", "decode alive",
    "encode ping", "encode ack", "encode suspect", "encode alive",
    "20 alives, known", "20 alives, new",
    "20 alives, known, AES-256, LZW, label", "20 alives, new, AES-256, LZW, label",
    "ping answered", "ping answered, LZW", "ping answered, AES-256",
    "LZW compress 1,400 B", "LZW decompress 1,400 B", "LZW compress 1 MiB", "LZW decompress 1 MiB",
    "AES-128-GCM seal 1,400 B", "AES-128-GCM open 1,400 B",
    "queue a broadcast, 1,000 queued", "fill a packet, 1,000 queued",
    "queue a broadcast, 100,000 queued", "fill a packet, 100,000 queued",
    "push/pull, encode", "push/pull, decode", "push/pull, merge known", "push/pull, merge new",
    "push/pull, send with LZW", "push/pull, read with LZW",
)

# Our rows, and what OpenSSL alone takes for the same packet, in a loop with one context and a new
# nonce each time. Both should take nearly the same time.
BESIDE_OPENSSL = {"AES-128-GCM seal 1,400 B": "OpenSSL alone, seal 1,400 B", "AES-128-GCM open 1,400 B": "OpenSSL alone, open 1,400 B"}
