import APIClient
import HTTP

/// Lists the nodes of the catalog.
enum CatalogNodes: Command {
    static let syntax = Syntax(
        path: ["catalog", "nodes"], summary: "List the nodes of the catalog",
        options: [CatalogCall.filter, .flag("quiet", short: "q", "Print only names")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let nodes = try await CatalogCall.list(.nodes, arguments, session)
        try CatalogCall.show(
            Listing(
                ["NAME": "Node", "ADDRESS": "Address", "ID": "ID"],
                rows: nodes.map { node in
                    let cells = ["Node", "Address", "ID"].map { node[$0]?.text ?? "" }
                    return .init(cells: cells, object: node, id: cells[0])
                }), arguments, session)
    }
}
