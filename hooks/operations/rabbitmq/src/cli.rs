//! The commands that the management API does not offer. They run through `pods/exec`, and names are only ever passed as arguments.

/// Where the agent writes the definition of the internal user when the server rejects it.
pub const ACCESS_FILE: &str = "/run/midships/access.json";

/// An expression for the number of MQTT retained messages on a node, or `unknown` unless it finds a table for each retainer process.
///
/// The tables of the ETS store are not registered under their names.
pub const COUNT_RETAINED: &str = "case application:get_env(rabbitmq_mqtt, retained_message_store) of \
    undefined -> 0; {ok, rabbit_mqtt_retained_msg_store_noop} -> 0; {ok, Store} -> \
    Names = [rabbit_mqtt_util:vhost_name_to_table_name(V) || V <- rabbit_vhost:list_names()], \
    Sizes = [N || Store =:= rabbit_mqtt_retained_msg_store_dets, T <- Names, N <- [dets:info(T, size)], is_integer(N)] ++ \
    [ets:info(T, size) || Store =:= rabbit_mqtt_retained_msg_store_ets, T <- ets:all(), lists:member(ets:info(T, name), Names)], \
    case length(Sizes) >= length(supervisor:which_children(rabbit_mqtt_retainer_sup)) of \
    true -> lists:sum(Sizes); false -> unknown end end.";

/// An expression for the number of queues and Raft groups that would fail without a node. Only 3.13 has mirrored queues.
pub const COUNT_CRITICAL: &str = "case rabbit_nodes:is_single_node_cluster() of true -> 0; false -> \
    length(rabbit_upgrade_preparation:list_with_minimum_quorum_for_cli()) + \
    try length(rabbit_amqqueue:list_local_mirrored_classic_without_synchronised_mirrors()) \
    catch error:undef -> 0 end end.";

/// An expression for the number of running nodes that are not members of the stream coordinator.
///
/// The coordinator adds one node a minute. The expression also makes it do so now, which is safe at any time.
pub const COUNT_UNCOORDINATED: &str = "Running = rabbit_nodes:list_running(), \
    [{Members, Leader} | _] = [{M, L} || N <- Running, {ok, M, L} <- [ra:members({rabbit_stream_coordinator, N})]], \
    ra:cast_aux_command(Leader, maybe_resize_coordinator_cluster), \
    length(Running -- [N || {_, N} <- Members]).";

/// A command for the CLI tools in a server container.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum CliCommand {
    /// Stops the RabbitMQ application but keeps its Erlang VM running. In a scale-in to one node,
    /// the remaining node needs that VM to keep its majority.
    StopApp,
    /// Removes a stopped node from the cluster, deleting its classic queues.
    Forget(String),
    /// Adds a stream replica: virtual host, stream and node.
    AddStreamReplica(String, String, String),
    /// Removes a stream replica: virtual host, stream and node.
    RemoveStreamReplica(String, String, String),
    /// Turns a stream's stopped leader into a replica, so that removing lost replicas starts an election: virtual host and stream.
    DemoteStreamLeader(String, String),
    /// Prints the replicas of a stream as JSON: virtual host and stream.
    StreamStatus(String, String),
    /// Imports [`ACCESS_FILE`].
    RestoreAccess,
    /// Makes this node the only member of the Khepri metadata store.
    ForceMetadata,
    /// Makes this node the only member of the stream coordinator.
    ForceStreamCoordinator,
    /// Makes this node the only member of a quorum queue: virtual host and queue.
    ForceQueue(String, String),
    /// Makes this node the only member of every quorum queue that has a replica on it.
    ForceLocalQueues,
}

impl CliCommand {
    /// The program and its arguments.
    #[must_use]
    pub fn arguments(&self) -> Vec<String> {
        const FORCE_GROUP: &str = "[ra_server_proc:force_shrink_members_to_current_member({S, node()}) \
             || S <- [binary_to_atom(_1)], is_pid(whereis(S))].";
        const FORCE_QUEUE: &str =
            "rabbit_quorum_queue:force_shrink_member_to_current_member(_1, _2).";
        const FORCE_LOCAL: &str = "[catch rabbit_quorum_queue:force_shrink_member_to_current_member(V, N) \
             || Q <- rabbit_amqqueue:list_local_quorum_queues(), \
             {resource, V, queue, N} <- [amqqueue:get_name(Q)]].";
        // Demotes a stream's stopped leader by removing it and adding it back. `member_deleted`
        // touches no files. A temporary placeholder replica keeps the coordinator from dropping a
        // stream that has no other member.
        const DEMOTE: &str = "{ok, Q} = rabbit_amqqueue:lookup(rabbit_misc:r(_1, queue, _2)), \
             #{name := S} = amqqueue:get_type_state(Q), \
             {ok, M} = rabbit_stream_coordinator:members(S), P = placeholder@localhost, \
             [{ok, ok, _} = rabbit_stream_coordinator:process_command({C, S, #{node => N}}) \
             || {W, {undefined, writer}} <- maps:to_list(M), \
             {C, N} <- [{add_replica, P}, {member_deleted, W}, {add_replica, W}, {delete_replica, P}]].";
        let words = |head: &[&str], names: &[&str]| {
            [head, &["--"], names]
                .concat()
                .into_iter()
                .map(str::to_owned)
                .collect()
        };
        let control = |command, names: &[&str]| words(&["rabbitmqctl", command], names);
        let streams = |command, vhost: &str, names: &[&str]| {
            words(
                &[
                    "rabbitmq-streams",
                    command,
                    "--formatter=json",
                    &format!("--vhost={vhost}"),
                ],
                names,
            )
        };
        match self {
            Self::StopApp => control("stop_app", &[]),
            Self::Forget(node) => control("forget_cluster_node", &[node]),
            Self::AddStreamReplica(vhost, stream, node) => {
                streams("add_replica", vhost, &[stream, node])
            }
            Self::RemoveStreamReplica(vhost, stream, node) => {
                streams("delete_replica", vhost, &[stream, node])
            }
            Self::DemoteStreamLeader(vhost, stream) => control("eval", &[DEMOTE, vhost, stream]),
            Self::StreamStatus(vhost, stream) => streams("stream_status", vhost, &[stream]),
            Self::RestoreAccess => control("import_definitions", &[ACCESS_FILE]),
            Self::ForceMetadata => control("eval", &[FORCE_GROUP, "rabbitmq_metadata"]),
            Self::ForceStreamCoordinator => {
                control("eval", &[FORCE_GROUP, "rabbit_stream_coordinator"])
            }
            Self::ForceQueue(vhost, queue) => control("eval", &[FORCE_QUEUE, vhost, queue]),
            Self::ForceLocalQueues => control("eval", &[FORCE_LOCAL]),
        }
    }
}
