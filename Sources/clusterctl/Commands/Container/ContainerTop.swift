import APIClient
import HTTP

/// Lists the processes of a container: `clusterctl top CONTAINER`.
enum ContainerTop {
    static func run(_ arguments: Arguments, in session: Session) async throws {
        let options = arguments.trailing.joined(separator: " ")
        let answer = try await session.engine.fetch(
            JSONValue.self, ["containers", arguments.positionals[0], "top"],
            query: options.isEmpty ? [] : [("ps_args", options)])
        let titles = (answer["Titles"]?.array ?? []).map(\.plain)
        let rows = (answer["Processes"]?.array ?? []).map { ($0.array ?? []).map(\.plain) }
        try session.show(
            Listing(
                titles: titles,
                rows: rows.map { cells in
                    let members = zip(titles, cells).map { ($0, JSONValue.string($1)) }
                    return .init(
                        cells: cells, object: .object(Dictionary(members) { first, _ in first }), id: cells.first ?? "")
                }))
    }
}
