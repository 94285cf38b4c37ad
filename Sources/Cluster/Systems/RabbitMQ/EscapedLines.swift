import Configurations

/// Carries arbitrary text from a node through `ErlangCall`, which cannot read quotes, backslashes
/// or empty lines.
enum EscapedLines {
  /// Erlang definitions to put before an expression. `Line` makes one percent-encoded line of an
  /// iolist, `Term` prints a term, and `Show` prints strings and atoms without quotes.
  static let prelude = """
    Escape = fun(T) -> [if C < 32; C > 126; C =:= 34; C =:= 37; C =:= 92 ->
      io_lib:format("%~2.16.0B", [C]); true -> C end || <<C>> <= iolist_to_binary(T)] end,
    Term = fun(T) ->
      unicode:characters_to_binary(io_lib:format("~0tp", [T], [{chars_limit, 500}])) end,
    Show = fun(T) when is_binary(T) -> T; (T) when is_atom(T) -> atom_to_binary(T, utf8);
      (T) -> case T =/= [] andalso io_lib:printable_latin1_list(T) of
        true -> list_to_binary(T); false -> Term(T) end end,
    Line = fun(T) -> ["=", Escape(T), 10] end,
    """

  /// The text that `Line` was given.
  static func decode(_ line: String) -> String {
    String(unescaping: Array(line.utf8.dropFirst()), mark: "%", digits: 2, radix: 16)
  }
}
