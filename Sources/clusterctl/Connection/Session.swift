import HTTP
import Model
import Platform

/// The surroundings of a command: the daemon it asks and the console it prints to.
struct Session: Sendable {
    let engine: Engine
    var console: Console
    /// The input for commands in containers.
    let input: Input
    let format: OutputFormat
    /// The host as named on the command line; nil for the default.
    let host: String?
    /// Environment variables that commands read.
    let environment: [String: String]

    /// The clock that ages in tables are counted from.
    var now: Timestamp { WallClock.now() }

    func show(_ listing: Listing) throws { console.write(try listing.text(format, width: console.width)) }

    /// Prints objects as `inspect` does: an array of JSON, or a template's line for each.
    func show(_ objects: [JSONValue]) throws {
        switch format {
        case .table, .json: console.line(JSONValue.array(objects).pretty)
        case .template(let template):
            for object in objects { console.line(try template.line(cells: [:], object: object)) }
        }
    }

    /// Does something to each of several objects; all are tried, the first failure is the command's.
    func forEach(_ names: [String], _ body: (String) async throws -> Void) async throws {
        var failures: [any Error] = []
        for name in names {
            do {
                try await body(name)
            } catch {
                if names.count > 1 {
                    let words = (error as? EngineError).map { Advice.plain($0.message) } ?? "\(error)"
                    console.warn("\(name): \(words)")
                }
                failures.append(error)
            }
        }
        guard let first = failures.first else { return }
        throw names.count == 1 ? first : Failure("\(failures.count) of \(names.count) failed")
    }

    /// The nodes that the caller may read.
    func nodes() async throws -> [Node] { try await engine.fetch([Node].self, ["nodes"]) }

    /// Their names by ID.
    func nodeNames() async throws -> [String: String] { try await nodes().namesByID }

    /// The networks of the cluster. Those of one node alone are other objects.
    func clusterNetworks() async throws -> [Network] {
        try await engine.fetch([Network].self, ["networks"], query: [Engine.filters(["scope": ["swarm"]])])
    }

    /// The names of the cluster's networks by ID. Services know their networks by ID, users by name.
    func networkNames() async throws -> [String: String] { try await clusterNetworks().namesByID }
}

extension [Network] {
    var namesByID: [String: String] { Dictionary(map { ($0.id, $0.networkName) }) { first, _ in first } }
}

extension [Node] {
    var namesByID: [String: String] { Dictionary(map { ($0.id, $0.displayName) }) { first, _ in first } }
}

extension Node {
    /// The name its user gave it, or else the host's.
    var displayName: String {
        if let name = spec.name, !name.isEmpty { return name }
        return description.hostname
    }
}
