#include "serf/core/coordinates.hpp"

#include <algorithm>
#include <cmath>

#include "serf/core/codec.hpp"

namespace memberlist::serf {

namespace {

using Position = std::array<double, 8>;

constexpr double error_max = 1.5;
constexpr double error_weight = 0.25;  // Go: VivaldiCE
constexpr double force_weight = 0.25;  // Go: VivaldiCC
constexpr double height_min = 1e-5;
constexpr double gravity = 150;  // Go: GravityRho
constexpr double tiny = 1e-6;
constexpr std::size_t samples_per_peer = 3;
constexpr std::uint8_t payload_version = 1;

double in_seconds(Duration duration) { return std::chrono::duration<double>(duration).count(); }

Position difference(const Position& a, const Position& b) {
    Position result{};
    std::transform(a.begin(), a.end(), b.begin(), result.begin(), std::minus<>());
    return result;
}

double magnitude(const Position& position) {
    double sum = 0;
    for (const double part : position) sum += part * part;
    return std::sqrt(sum);
}

double raw_distance(const Coordinate& a, const Coordinate& b) {
    return magnitude(difference(a.position, b.position)) + a.height + b.height;
}

bool is_valid(const Coordinate& coordinate) {
    return std::isfinite(coordinate.error) && std::isfinite(coordinate.adjustment) &&
           std::isfinite(coordinate.height) &&
           std::all_of(coordinate.position.begin(), coordinate.position.end(),
                       [](double part) { return std::isfinite(part); });
}

// The median is used because a single round-trip time may be an outlier.
double median(RoundTrips samples) {
    std::sort(samples.begin(), samples.end());
    return samples[samples.size() / 2];
}

}  // namespace

// Adds the `adjustment` of both coordinates, unless that would make the distance negative.
Duration Coordinate::distance_to(const Coordinate& other) const {
    const double raw = raw_distance(*this, other);
    const double adjusted = raw + adjustment + other.adjustment;
    const double seconds = adjusted > 0 ? adjusted : raw;
    // Keeps forged coordinates, which may not even be numbers, in the range of Duration.
    constexpr double day = 86'400;
    return Duration(static_cast<Duration::rep>(std::max(0.0, seconds < day ? seconds : day) * 1e9));
}

bool Coordinates::update(const Coordinate& theirs, Duration round_trip, RoundTrips& known) {
    constexpr Duration longest = std::chrono::seconds(10);
    if (!is_valid(theirs) || round_trip < Duration::zero() || round_trip > longest) return false;
    known.push_back(in_seconds(round_trip));
    if (known.size() > samples_per_peer) known.erase(known.begin());
    const double seconds = median(known);
    move(theirs, seconds);
    adjust(theirs, seconds);
    // Gravity keeps the whole cluster from drifting away.
    const Coordinate origin;
    const double distance = in_seconds(origin.distance_to(ours_));
    push_away(-std::pow(distance / gravity, 2), origin);
    if (!is_valid(ours_)) {
        ours_ = {};
        adjustments_ = {};
        ++resets_;
    }
    return true;
}

void Coordinates::move(const Coordinate& theirs, double round_trip) {
    const double distance = in_seconds(ours_.distance_to(theirs));
    const double measured = std::max(round_trip, tiny);
    const double wrongness = std::abs(distance - measured) / measured;
    const double weight = ours_.error / std::max(ours_.error + theirs.error, tiny);
    ours_.error =
        std::min(error_weight * weight * wrongness + ours_.error * (1 - error_weight * weight), error_max);
    push_away(force_weight * weight * (measured - distance), theirs);
}

void Coordinates::adjust(const Coordinate& theirs, double round_trip) {
    adjustments_.at(next_adjustment_) = round_trip - raw_distance(ours_, theirs);
    next_adjustment_ = (next_adjustment_ + 1) % adjustments_.size();
    double sum = 0;
    for (const double adjustment : adjustments_) sum += adjustment;
    ours_.adjustment = sum / (2.0 * static_cast<double>(adjustments_.size()));
}

// Moves us by `force` seconds away from `from`, or towards it if negative.
void Coordinates::push_away(double force, const Coordinate& from) {
    Position direction = difference(ours_.position, from.position);
    double distance = magnitude(direction);
    if (distance <= tiny) {
        // The two positions coincide, so we move in a random direction.
        const auto random = [&] { return static_cast<double>(rng_.next() >> 11) * 0x1p-53 - 0.5; };
        std::generate(direction.begin(), direction.end(), random);
        const double length = magnitude(direction);
        for (double& part : direction) part /= length;
        distance = 0;
    } else {
        for (double& part : direction) part /= distance;
    }
    for (std::size_t i = 0; i < direction.size(); ++i) ours_.position.at(i) += direction.at(i) * force;
    if (distance > tiny)
        ours_.height = std::max((ours_.height + from.height) * force / distance + ours_.height, height_min);
}

// --- on the wire ---------------------------------------------------------------------------------

Bytes encode_coordinate(const Coordinate& coordinate) {
    Bytes out{payload_version};
    msgpack::Writer writer(out);
    msgpack::write_struct(writer, WireCoordinate{.position = {.values = coordinate.position},
                                                 .error = coordinate.error,
                                                 .adjustment = coordinate.adjustment,
                                                 .height = coordinate.height});
    writer.finish();
    return out;
}

std::optional<Coordinate> decode_coordinate(BytesView payload) {
    if (payload.empty() || payload.front() != payload_version) return std::nullopt;
    const auto wire = decode_body<WireCoordinate>(payload.subspan(1));
    if (!wire || wire->position.dimensions != wire->position.values.size()) return std::nullopt;
    return Coordinate{.position = wire->position.values,
                      .error = wire->error,
                      .adjustment = wire->adjustment,
                      .height = wire->height};
}

}  // namespace memberlist::serf
