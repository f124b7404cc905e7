// Takes the address of each public function that is neither overloaded nor a template, as a program
// does for std::bind_front or std::thread. An overload would break such a program and this file, so
// give a new form of a function a new name.
#include "memberlist/address.hpp"
#include "memberlist/broadcast_queue.hpp"
#include "memberlist/bytes.hpp"
#include "memberlist/callback.hpp"
#include "memberlist/capabilities.hpp"
#include "memberlist/completion.hpp"
#include "memberlist/config.hpp"
#include "memberlist/delegate.hpp"
#include "memberlist/encoding.hpp"
#include "memberlist/error.hpp"
#include "memberlist/event.hpp"
#include "memberlist/event_stream.hpp"
#include "memberlist/executor.hpp"
#include "memberlist/host_address.hpp"
#include "memberlist/keyring.hpp"
#include "memberlist/limits.hpp"
#include "memberlist/log.hpp"
#include "memberlist/memberlist.hpp"
#include "memberlist/members.hpp"
#include "memberlist/metrics.hpp"
#include "memberlist/network.hpp"
#include "memberlist/node.hpp"
#include "memberlist/operation.hpp"
#include "memberlist/result.hpp"
#include "memberlist/stats.hpp"
#include "memberlist/status.hpp"
#include "memberlist/table.hpp"
#include "memberlist/testing.hpp"
#include "memberlist/text.hpp"
#include "memberlist/time.hpp"
#include "memberlist/topic.hpp"
#include "memberlist/transport.hpp"
#include "memberlist/transports.hpp"
#include "memberlist/version.hpp"
#include "memberlist/with_detail.hpp"
#include "serf/config.hpp"
#include "serf/consul.hpp"
#include "serf/consul_services.hpp"
#include "serf/consul_watch.hpp"
#include "serf/coordinate.hpp"
#include "serf/event.hpp"
#include "serf/keys.hpp"
#include "serf/member.hpp"
#include "serf/query.hpp"
#include "serf/rpc_client.hpp"
#include "serf/serf.hpp"
#include "serf/stats.hpp"
#include "serf/testing.hpp"

namespace memberlist::released {

template <auto... functions>
constexpr bool have_addresses = sizeof...(functions) > 0;

static_assert(
    have_addresses<&memberlist::any_contains, &memberlist::append, &memberlist::as_bytes,
                   &memberlist::as_text, &memberlist::bytes_of, &memberlist::errc_name,
                   &memberlist::error_category, &memberlist::generate_key, &memberlist::host_address,
                   &memberlist::incarnation_from_clock, &memberlist::log_level_name, &memberlist::log_line,
                   &memberlist::make_error_code, &memberlist::may_have_been_handled,
                   &memberlist::node_state_name, &memberlist::parse_base64, &memberlist::parse_hex,
                   &memberlist::parse_key, &memberlist::parse_keys, &memberlist::prometheus_text,
                   &memberlist::render, &memberlist::render_text, &memberlist::status_json,
                   &memberlist::stderr_sink, &memberlist::to_base64, &memberlist::to_hex>);
static_assert(have_addresses<&AdmissionPolicy::on_alive, &AdmissionPolicy::on_merge>);
static_assert(have_addresses<&BroadcastQueue::bytes, &BroadcastQueue::dropped, &BroadcastQueue::prune,
                             &BroadcastQueue::queue, &BroadcastQueue::queue_unique, &BroadcastQueue::reset,
                             &BroadcastQueue::size, &BroadcastQueue::take>);
static_assert(have_addresses<&Clock::now, &Clock::ring_at, &Clock::time_of_day>);
static_assert(have_addresses<&CollectedMetrics::counter, &CollectedMetrics::gauge, &CollectedMetrics::sample,
                             &CollectedMetrics::total>);
static_assert(have_addresses<&Config::fast, &Config::lan, &Config::local, &Config::own_cluster,
                             &Config::production, &Config::validate, &Config::wan>);
static_assert(have_addresses<&Delegate::broadcasts, &Delegate::local_state, &Delegate::merge_remote_state,
                             &Delegate::needs_gossip_rounds, &Delegate::node_meta>);
static_assert(have_addresses<&Entropy::fill>);
static_assert(have_addresses<&Error::message>);
static_assert(have_addresses<&EventStream::cancel_next, &EventStream::dropped, &EventStream::next,
                             &EventStream::reserve, &EventStream::start_wait, &EventStream::try_next>);
static_assert(have_addresses<&Executor::scheduler>);
static_assert(have_addresses<&HostPort::parse>);
static_assert(have_addresses<&IpAddress::from_bytes, &IpAddress::is_loopback, &IpAddress::is_unspecified,
                             &IpAddress::is_v4, &IpAddress::mapped_bytes, &IpAddress::parse,
                             &IpAddress::to_string, &IpAddress::wire_bytes>);
static_assert(have_addresses<&IpNetwork::contains, &IpNetwork::parse, &IpNetwork::to_string>);
static_assert(have_addresses<&JoinSummary::failures>);
static_assert(have_addresses<&Keyring::add, &Keyring::create, &Keyring::empty, &Keyring::generation,
                             &Keyring::keys, &Keyring::remove, &Keyring::replace, &Keyring::use>);
static_assert(have_addresses<&LogValue::is_error, &LogValue::to_string, &LogValue::whole_text>);
static_assert(have_addresses<
              &Memberlist::block_on, &Memberlist::bound_address, &Memberlist::cancel,
              &Memberlist::confirm_dead, &Memberlist::create, &Memberlist::create_on, &Memberlist::defer,
              &Memberlist::events, &Memberlist::find_node, &Memberlist::is_alive, &Memberlist::is_ready,
              &Memberlist::keyring, &Memberlist::leave, &Memberlist::local_node, &Memberlist::member_count,
              &Memberlist::members, &Memberlist::mute_topics, &Memberlist::now, &Memberlist::on_message,
              &Memberlist::on_request, &Memberlist::on_restart, &Memberlist::ping, &Memberlist::post,
              &Memberlist::rejoin, &Memberlist::remove_failed_node, &Memberlist::request,
              &Memberlist::reserve, &Memberlist::send_best_effort, &Memberlist::send_reliable,
              &Memberlist::set_metadata, &Memberlist::shutdown, &Memberlist::snapshot,
              &Memberlist::start_remove_failed_node, &Memberlist::start_request,
              &Memberlist::start_set_metadata, &Memberlist::start_timer, &Memberlist::start_timer_at,
              &Memberlist::start_wait_until_ready, &Memberlist::stats, &Memberlist::table,
              &Memberlist::update_metadata, &Memberlist::wait_until_ready, &Memberlist::wake_gossip>);
static_assert(have_addresses<&Members::empty, &Members::find, &Members::owner, &Members::owners,
                             &Members::sequence, &Members::size, &Members::suspects>);
static_assert(have_addresses<&Members::Copies::begin, &Members::Copies::end>);
static_assert(have_addresses<&MetricsSink::counter, &MetricsSink::gauge, &MetricsSink::sample>);
static_assert(have_addresses<&NodePort::accepted, &NodePort::advertised, &NodePort::dropped,
                             &NodePort::own_executor, &NodePort::packet_bytes_max, &NodePort::received>);
static_assert(have_addresses<&PingDelegate::ack_payload, &PingDelegate::on_ping_complete>);
static_assert(have_addresses<&SeedFailure::message>);
static_assert(have_addresses<&SocketAddress::parse, &SocketAddress::to_string>);
static_assert(
    have_addresses<&StreamPort::closed, &StreamPort::connected, &StreamPort::ended, &StreamPort::received>);
static_assert(have_addresses<&Table::close, &Table::erase, &Table::is_caught_up, &Table::node, &Table::set,
                             &Table::set_with_ttl, &Table::snapshot, &Table::start_sync, &Table::status,
                             &Table::sync, &Table::watch_prefix>);
static_assert(
    have_addresses<&TableSnapshot::changes_since, &TableSnapshot::entries_with_prefix, &TableSnapshot::find,
                   &TableSnapshot::omitted_members, &TableSnapshot::size, &TableSnapshot::stored_bytes>);
static_assert(have_addresses<&TopicRequest::fail, &TopicRequest::reply, &TopicRequest::time_left>);
static_assert(
    have_addresses<&Transport::open_stream, &Transport::send_packet, &Transport::start, &Transport::stop>);
static_assert(
    have_addresses<&TransportStream::finish, &TransportStream::set_paused_by_node, &TransportStream::write>);
static_assert(
    have_addresses<&serf::consul_config, &serf::create_in, &serf::decode_consul_event,
                   &serf::member_change_name, &serf::member_status_name, &serf::register_and_prune_services,
                   &serf::register_services, &serf::watch_service>);
static_assert(
    have_addresses<&serf::Config::lan, &serf::Config::local, &serf::Config::validate, &serf::Config::wan>);
static_assert(have_addresses<&serf::ConsulApi::from_environment>);
static_assert(have_addresses<&serf::ConsulInstances::begin, &serf::ConsulInstances::empty,
                             &serf::ConsulInstances::end, &serf::ConsulInstances::size>);
static_assert(have_addresses<&serf::ConsulRegistration::has_registered, &serf::ConsulRegistration::set_health,
                             &serf::ConsulRegistration::status, &serf::ConsulRegistration::update,
                             &serf::ConsulRegistration::wait_until_synced>);
static_assert(have_addresses<&serf::ConsulWatch::instances, &serf::ConsulWatch::wait_until_known>);
static_assert(have_addresses<&serf::Coordinate::distance_to>);
static_assert(have_addresses<&serf::KeyReport::is_complete>);
static_assert(
    have_addresses<&serf::RpcClient::change_tags, &serf::RpcClient::close, &serf::RpcClient::connect,
                   &serf::RpcClient::coordinate, &serf::RpcClient::follow_events,
                   &serf::RpcClient::follow_log, &serf::RpcClient::info, &serf::RpcClient::install_key,
                   &serf::RpcClient::join, &serf::RpcClient::leave, &serf::RpcClient::list_keys,
                   &serf::RpcClient::members, &serf::RpcClient::query, &serf::RpcClient::remove_failed_node,
                   &serf::RpcClient::remove_key, &serf::RpcClient::respond, &serf::RpcClient::run,
                   &serf::RpcClient::use_key, &serf::RpcClient::user_event>);
static_assert(
    have_addresses<&serf::Serf::cancel_query, &serf::Serf::coordinate, &serf::Serf::create,
                   &serf::Serf::find_member, &serf::Serf::install_key, &serf::Serf::join, &serf::Serf::leave,
                   &serf::Serf::list_keys, &serf::Serf::memberlist, &serf::Serf::members,
                   &serf::Serf::members_after, &serf::Serf::query, &serf::Serf::recognition,
                   &serf::Serf::remove_failed_node, &serf::Serf::remove_key, &serf::Serf::respond,
                   &serf::Serf::rtt, &serf::Serf::set_tags, &serf::Serf::shutdown, &serf::Serf::start_join,
                   &serf::Serf::start_leave, &serf::Serf::start_query, &serf::Serf::start_remove_failed_node,
                   &serf::Serf::start_set_tags, &serf::Serf::stats, &serf::Serf::tags, &serf::Serf::use_key,
                   &serf::Serf::user_event, &serf::Serf::wait_until_ready>);
static_assert(
    have_addresses<&testing::Network::create, &testing::Network::heal, &testing::Network::next_seed,
                   &testing::Network::now, &testing::Network::on_packet, &testing::Network::partition,
                   &testing::Network::pause, &testing::Network::run_for, &testing::Network::run_until,
                   &testing::Network::set_host, &testing::Network::time_of_day>);
static_assert(
    have_addresses<&transports::alertmanager_config, &transports::decompress_snappy,
                   &transports::dskit_config, &transports::make_error_code, &transports::make_transport>);
static_assert(have_addresses<&transports::Tls::create, &transports::Tls::expiry, &transports::Tls::reload>);

}  // namespace memberlist::released
