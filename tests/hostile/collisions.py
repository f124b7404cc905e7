"""Names that collide in hash tables without a secret.

libstdc++'s std::hash is MurmurHash64A with a fixed seed. Each of its steps can be undone.
"""
import live
import merges
import wire

FACTOR = 0xC6A4A7935BD1E995
SEED = 0xC70F6907
MASK = (1 << 64) - 1
INVERSE = pow(FACTOR, -1, 1 << 64)


def mixed(block):
    block = block * FACTOR & MASK
    return (block ^ block >> 47) * FACTOR & MASK


def unmixed(block):
    block = block * INVERSE & MASK
    return (block ^ block >> 47) * INVERSE & MASK


def names(count):
    """Returns names of 16 bytes with the same hash. The first half counts, the second makes up for
    it."""
    start = SEED ^ 16 * FACTOR & MASK
    target = 0x0123456789ABCDEF  # of the state before the last multiplication
    for i in range(count):
        first = b"%08d" % i
        state = (start ^ mixed(int.from_bytes(first, "little"))) * FACTOR & MASK
        yield first + unmixed(state ^ target).to_bytes(8, "little")


def push_pull(count):
    def make(_):
        nodes = b"".join(wire.pushed_node(name, merges.NOWHERE) for name in names(live.volume(count, 10)))
        return wire.push_pull(nodes, claimed_nodes=live.volume(count, 10))
    return merges.sends(make, joins=lambda: live.volume(count, 10))
