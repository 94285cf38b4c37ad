-module(stoat_replacement).
%% Replaces empty queues by queues of another type.
-export([replace/1]).
-import(stoat_command, [wait/2, label/1]).

%% Json defines the new queues, and Batch names them with the queues that dead-letter to them.
replace([Json | Batch]) ->
    Queues = stoat_holding:held(Batch),
    Entries = [{{Vhost, Name}, Entry}
               || #{<<"vhost">> := Vhost, <<"name">> := Name} = Entry
                      <- maps:get(<<"queues">>, rabbit_json:decode(Json)),
                  lists:member({Vhost, Name}, Queues)],
    %% An interruption may have left a queue deleted.
    [create(Entry) || {Queue, Entry} <- Entries, not stoat_broker:exists(Queue)],
    case lists:filter(fun is_pending/1, Entries) of
        [] -> ok;
        Pending ->
            stoat_broker:require_no_alarm(),
            await_rest(Queues),
            [replace_one(Queue, Entry) || {Queue, Entry} <- Pending]
    end,
    stoat_definitions:expect_queues([Entry || {_, Entry} <- Entries]).

is_pending({Queue, #{<<"arguments">> := #{<<"x-queue-type">> := Type}}}) ->
    stoat_broker:type(stoat_broker:lookup(Queue)) =/= Type.

create(Entry) -> stoat_broker:import(#{queues => [Entry]}).

%% Nothing is deleted until the whole batch has stayed empty for a while, and for longer after a
%% stray message.
await_rest(Queues) ->
    [wait("~ts has a consumer", [label(Queue)])
     || Queue <- Queues, stoat_broker:consumers(Queue) > 0],
    stoat_clients:await_commits(Queues),
    case lists:filter(fun has_messages/1, Queues) of
        [] -> stoat_transfers:finish(Queues, none);
        _ -> put(has_strays, true), stoat_holding:move_out(Queues)
    end,
    timer:sleep(case get(has_strays) of true -> 3000; _ -> 500 end),
    lists:foreach(fun require_unused/1, Queues).

has_messages(Queue) -> stoat_broker:total(Queue) > 0.

require_unused(Queue) ->
    stoat_holding:move_bindings(Queue, queue, incoming),
    #{total := Total, dead := Dead} = stoat_broker:depth(Queue),
    Total =:= Dead orelse
        wait("~ts still gets messages; stop the client that sends to it by name", [label(Queue)]).

replace_one(Queue, Entry) ->
    require_unused(Queue),
    stoat_holding:delete_queue(Queue),
    create(Entry),
    is_pending({Queue, Entry})
        andalso wait("a client declared ~ts again with its old type; stop it", [label(Queue)]).
