-module(stoat_account).
%% Compares what the movers did with what the queues and the broker counted. A difference stops the
%% script once, and makes every later run end with an error.
-export([opening/3, settle/2, check_holding/1]).
-export([unexplained/2, stop_at_new_differences/0, print/1]).
-import(stoat_command, [note/2, text/2, label/1]).
-import(stoat_record, [fetch/1, store/1]).

%% The sum of a count over one end of a transfer, or unknown.
count(Key, Vhost, {Side, Names}, Views) ->
    case maps:get(Side, Views) of
        none -> unknown;
        #{queues := Queues} ->
            lists:sum([maps:get(Key, maps:get({Vhost, Name}, Queues, #{}), 0)
                       || Name <- lists:flatten([Names])])
    end.

%% What a transfer starts from. Clients may still consume from the source of a guard.
opening(#{vhost := Vhost, name := Name, from := {Side, _} = From, to := To, guard := Guard},
        Views, IsCurrent) ->
    #{earlier := Counters, queues := Queues} = maps:get(Side, Views),
    #{ready => case IsCurrent andalso Guard =:= none of
                   true -> count(ready, Vhost, From, Views);
                   false -> 0
               end,
      held => case IsCurrent of true -> count(total, Vhost, To, Views); false -> unknown end,
      source => maps:with([type, has_ttl], maps:get({Vhost, Name}, Queues, #{})),
      counters => Counters, movers => maps:get(counters, maps:get(local, Views))}.

%% Takes pairs of an ended transfer and its status.
settle(Ended, Views) ->
    Results = [{Transfer, judge(Transfer, Status, Views)} || {Transfer, Status} <- Ended],
    Held = [{{Vhost, Holding}, count(total, Vhost, To, Views)}
            || {#{vhost := Vhost, to := {local, Holding} = To} = Transfer, _} <- Ended,
               is_only_filled(Transfer)],
    store(#{transfers => maps:without([queue(Transfer) || {Transfer, _} <- Ended],
                                      fetch(transfers)),
            holding => maps:merge(fetch(holding), maps:from_list(Held)),
            proofs => lists:foldl(fun add_proof/2, fetch(proofs), Results),
            unexplained => fetch(unexplained) ++ [text("~ts: ~ts", [label(queue(Transfer)), Text])
                || {Transfer, #{problems := Problems}} <- Results, Text <- Problems]}).

queue(#{vhost := Vhost, name := Name}) -> {Vhost, Name}.

%% Whether nothing consumes from the destination.
is_only_filled(#{name := Name, to := {_, Destination}}) ->
    Destination =/= Name andalso not fetch(is_carried).

judge(#{vhost := Vhost, from := From, to := To, start := Start} = Transfer, Status, Views) ->
    #{ready := Ready, held := Held, movers := Movers} = Start,
    Confirmed = maps:get(moved, Status, 0),
    %% A mover's count ends with its node.
    IsWhole = not stoat_broker:has_restarted(Movers, maps:get(counters, maps:get(local, Views))),
    Arrived = minus(count(total, Vhost, To, Views), Held),
    Taken = minus(Ready, count(total, Vhost, From, Views)),
    IsAtRest = is_only_filled(Transfer) andalso is_integer(Arrived),
    Moved = if IsWhole -> Confirmed; IsAtRest -> Arrived; true -> unknown end,
    Missing = case minus(Taken, Moved) of unknown -> 0; Difference -> max(0, Difference) end,
    Expired = min(Missing, most_expired(Transfer, Status, Views)),
    Problems =
        [text("~b of ~b messages left the source, but were not moved", [Missing - Expired, Ready])
         || Missing > Expired]
        ++ [text("its holding queue confirmed ~b messages, but grew by ~b", [Confirmed, Arrived])
            || IsAtRest, Arrived < Confirmed],
    MayOverflow = maps:is_key({Vhost, element(2, To)}, fetch(overflowing)),
    Proof = if
        Problems =/= [] -> failed;
        MayOverflow -> overflow;
        Moved =:= unknown -> restarted;
        Expired > 0 -> assumed_expiry;
        Arrived =:= Moved, Taken =:= Moved -> exact;
        IsAtRest -> arrivals;
        true -> confirms
    end,
    #{proof => Proof, expired => Expired, problems => Problems,
      moved => case Moved of unknown -> Confirmed; _ -> Moved end}.

minus(Left, Right) when is_integer(Left), is_integer(Right) -> Left - Right;
minus(_, _) -> unknown.

%% An upper bound, because the broker counts expiries by queue type. Holding queues drop none.
most_expired(#{name := Name, from := {Side, Names}, start := Start}, Status, Views) ->
    case {lists:member(Name, Names), maps:get(Side, Views), Start} of
        {true, #{counters := Now}, #{counters := Before, source := #{type := Type} = Source}} ->
            MayExpire = maps:get(has_ttl, Source) orelse maps:get(has_expiration, Status, false),
            case MayExpire andalso is_uncounted(Before, Now) of
                true -> infinity;
                false -> stoat_broker:counted_since(Before, Now, fun(Why, Of, _) ->
                    {Why, Of} =:= {expired, Type}
                end)
            end;
        _ -> 0
    end.

%% A restart resets a node's counters, and versions before 3.10 have none.
is_uncounted(Before, Now) ->
    stoat_broker:has_restarted(Before, Now) orelse lists:member([], maps:values(Now)).

add_proof({Transfer, #{proof := Proof, moved := Moved, expired := Expired}}, Proofs) ->
    Direction = case Transfer of
        #{from := {remote, _}} -> "to the new cluster";
        #{to := {remote, _}} -> "to the old cluster";
        #{name := Name, to := {_, Name}} -> "into the queue";
        _ -> "to a holding queue"
    end,
    Entry = [{Direction, Proof, Moved, Expired}
             || Moved + Expired > 0 orelse Proof =:= failed orelse Proof =:= restarted],
    maps:update_with(queue(Transfer), fun(Earlier) -> Earlier ++ Entry end, Entry, Proofs).

%% Before a holding queue is used again, it must still have what was moved into it.
check_holding(#{queues := Queues}) ->
    Filled = maps:to_list(maps:with(maps:keys(Queues), fetch(holding))),
    [unexplained("~ts had ~b messages, and now has ~b", [label(Queue), Least, Total])
     || not fetch(is_carried), {Queue, Least} <- Filled,
        #{total := Total} <- [maps:get(Queue, Queues)], Total < Least],
    stoat_record:add(holding, [{Queue, 0} || {Queue, _} <- Filled]).

unexplained(Format, Values) ->
    store(#{unexplained => fetch(unexplained) ++ [text(Format, Values)]}).

stop_at_new_differences() ->
    case lists:nthtail(fetch(reported), fetch(unexplained)) of
        [] -> ok;
        [First | _] = New ->
            store(#{reported => length(fetch(unexplained))}),
            [note("unexplained: ~ts", [Text]) || Text <- New],
            stoat_command:stop("messages may be lost: ~ts. To go on, run the script again", [First])
    end.

%% Returns the number of differences.
print(_) ->
    [note("proof: ~ts: ~ts", [label(Queue), describe(Entries)])
     || {Queue, Entries} <- lists:sort(maps:to_list(fetch(proofs))),
        Entries =/= [] orelse not fetch(is_carried)],
    Causes = #{expired => "expired", delivery_limit => "reached a delivery limit",
               overflow => "exceeded a length limit", unroutable => "reached no queue"},
    Fates = #{disabled => "dropped", at_most_once => "dead-lettered, and lost if unroutable"},
    [note("~s: ~b messages ~s during the steps; the broker does not count that by queue",
          [maps:get(Strategy, Fates), Count, maps:get(Reason, Causes)])
     || {{Reason, Strategy}, Count} <- maps:to_list(fetch(dropped)), Count > 0],
    [note("full: ~ts may have dropped or rejected messages at its length limit", [label(Queue)])
     || Queue <- maps:keys(maps:merge(fetch(overflowing), fetch(filled)))],
    [note("accepted: ~ts", [Text]) || {_, Text} <- fetch(accepted)],
    [note("unexplained: ~ts", [Text]) || Text <- fetch(unexplained)],
    {text, integer_to_binary(length(fetch(unexplained)))}.

describe([]) -> "no message had to be moved";
describe(Entries) ->
    lists:join("; ", [[text("~b ~s (~s)", [Moved, Direction, proof(Proof)]),
                       [text(", and ~b expired first", [Expired]) || Expired > 0]]
                      || {Direction, Proof, Moved, Expired} <- Entries]).

proof(exact) -> "counted at both ends";
proof(arrivals) -> "confirmed, and counted at the destination";
proof(confirms) -> "confirmed while clients ran";
proof(restarted) -> "confirmed; the count is incomplete, because a node restarted";
proof(assumed_expiry) -> "confirmed; expiry is assumed, as the broker does not count it by queue";
proof(overflow) -> "not proved, because its length limit may apply";
proof(failed) -> "the counts differ".
