//! The ports, limits, durations and memory overheads of the `rocketmq` chart.

/// The chart's name.
pub const CHART: &str = "rocketmq";
/// The spacing of the brokers' node ports. Each broker uses its main port, the next one for replication, and a client port two below.
pub const NODE_PORTS_OF_BROKER: u16 = 4;
/// The RocketMQ version that the chart installs by default.
pub(crate) const APP_VERSION: &str = "5.4.0";
/// The port of a name server.
pub const NAME_SERVER_PORT: u16 = 9876;
/// A broker's main client port.
pub const BROKER_PORT: u16 = 10911;
/// The port from which a broker's replicas fetch its commit log.
pub const BROKER_REPLICATION_PORT: u16 = 10912;
/// A broker's second port for clients, two below the first.
pub const BROKER_FAST_PORT: u16 = 10909;
/// The proxy port for gRPC clients.
pub const PROXY_GRPC_PORT: u16 = 8081;
/// The proxy port for clients that use the remoting protocol.
pub const PROXY_REMOTING_PORT: u16 = 8080;
/// The port at which brokers and proxies serve metrics.
pub const METRICS_PORT: u16 = 5557;
/// The upper bound of `proxy.replicas`.
pub const MOST_PROXIES: u32 = 32;
/// The seconds that a terminating proxy keeps serving, until it has been removed from the Service endpoints.
pub const PROXY_LEAVE_SECONDS: u32 = 10;
/// The seconds that a stopping proxy waits for in-flight calls. A consumer's long poll returns after 20 seconds.
pub const PROXY_CALLS_SECONDS: u32 = 30;
/// The seconds allowed for a proxy to exit, in addition to [`PROXY_LEAVE_SECONDS`] and [`PROXY_CALLS_SECONDS`].
pub(crate) const PROXY_STOP_SECONDS: u32 = 20;
/// The memory in MB that a proxy needs in addition to its heap and direct memory.
pub const PROXY_MEMORY_BESIDE_HEAP: u64 = 160;
/// The upper bound of `nameServers.count`.
pub const MOST_NAME_SERVERS: u32 = 9;
/// The maximum number of broker groups in a release.
pub const MOST_GROUPS: u32 = 32;
/// The maximum number of replicas per broker group.
pub const MOST_REPLICAS: u32 = 4;
/// The seconds that a drain waits in addition to the clients' route refresh interval.
pub const DRAIN_MARGIN_SECONDS: u32 = 15;
/// The maximum seconds that a drain waits for another writable master.
pub const DRAIN_LOOK_SECONDS: u32 = 30;
/// Seconds that a server may take to stop after its drain.
pub const SHUTDOWN_SECONDS: u32 = 60;
/// The seconds allowed for a broker restart, in addition to three client route refresh intervals.
pub const RESTART_SECONDS: u32 = 120;
/// The seconds allowed for an operation, excluding broker restarts.
pub const OPERATION_SECONDS: u32 = 600;
/// The lower bound of the default hook Job deadline, in seconds.
pub const LEAST_DEADLINE_SECONDS: u32 = 3600;
/// The seconds that the default hook Job deadline adds to the estimate.
pub const DEADLINE_MARGIN_SECONDS: u32 = 600;
/// The name server KV namespace that configures ordered topics. Every operation copies it.
///
/// Source: `NamesrvUtil.NAMESPACE_ORDER_TOPIC_CONFIG`, unchanged from 4.5.0 to 5.5.0.
pub const ORDER_CONFIGURATION: &str = "ORDER_TOPIC_CONFIG";
/// The memory in MB that a name server needs in addition to its heap and direct memory.
pub const NAME_SERVER_MEMORY_BESIDE_HEAP: u64 = 72;
/// The memory in MB that a broker needs in addition to its heap and direct memory.
pub const BROKER_MEMORY_BESIDE_HEAP: u64 = 160;
/// The smallest heap in MB with which a server starts.
pub(crate) const LEAST_HEAP: u64 = 32;
