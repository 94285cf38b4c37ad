-module(stoat_clients).
%% Finds clients that use a queue without being its consumers.
-export([await_commits/1, is_polled/1]).

%% A transaction routes a message when it is published, and delivers it at the commit. If the queue
%% has been deleted in between, the commit succeeds and the message is lost.
await_commits([]) -> ok;
await_commits(Queues) ->
    Resources = lists:map(fun stoat_broker:resource/1, Queues),
    [stoat_command:wait("the channel ~ts has not committed its messages for these queues", [Name])
     || [{pid, Channel}, {name, Name}, {vhost, Vhost}, {messages_uncommitted, Count}]
            <- lists:flatmap(fun channels/1, stoat_broker:members()),
        Count > 0, lists:keymember(Vhost, 1, Queues), may_reach(Channel, Resources)].

%% A channel compares the caller's deadline with its own monotonic clock, so each node has to ask
%% its own channels.
channels(Node) ->
    Items = [pid, name, vhost, messages_uncommitted],
    case stoat_broker:call(Node, rabbit_channel, info_local, [Items]) of
        Channels when is_list(Channels) -> Channels;
        _ -> stoat_command:wait("a channel on ~s does not answer", [Node])
    end.

%% Only the channel's state has the routes. If it has an unknown form, any route is possible.
may_reach(Channel, Resources) ->
    State = (catch sys:get_state(Channel, 5000)),
    Transactions = [Messages || Part <- [State | parts(State)], [ch | Fields] <- [parts(Part)],
                                {Messages, Acks} <- Fields, is_tuple(Messages), is_list(Acks)],
    Transactions =:= [] orelse contains(Transactions, Resources).

parts(Tuple) when is_tuple(Tuple) -> tuple_to_list(Tuple);
parts(_) -> [].

contains({resource, _, queue, _} = Resource, Resources) -> lists:member(Resource, Resources);
contains([First | Rest], Resources) -> contains(First, Resources) orelse contains(Rest, Resources);
contains(Tuple, Resources) when is_tuple(Tuple) -> contains(tuple_to_list(Tuple), Resources);
contains(_, _) -> false.

%% Whether a recent channel has used basic.get on it. Only a node with detailed statistics knows.
is_polled(Queue) ->
    Row = {{'_', '$1'}, '$2', '$3', '_', '_', '_', '_', '$4', '_'},
    Polled = stoat_command:once(polled, fun() ->
        [Resource || {_, Rows} <- stoat_broker:on_all(ets, match, [channel_queue_metrics, Row]),
                     [Resource | Gets] <- Rows, lists:sum(Gets) > 0]
    end),
    lists:member(stoat_broker:resource(Queue), Polled).
