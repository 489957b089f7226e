import APIClient
import HTTP
import Platform

/// Lists the datacenters.
enum CatalogDatacenters: Command {
    static let syntax = Syntax(path: ["catalog", "datacenters"], summary: "List the datacenters of the catalog")

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let names = try await CatalogCall.list(DiscoveryQuery(path: ["catalog", "datacenters"]), arguments, session)
        let rows = names.compactMap(\.text).map { Listing.Row(cells: [$0], object: .string($0), id: $0) }
        try session.show(Listing(["NAME": "Name"], rows: rows))
    }
}
