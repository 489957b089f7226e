import APIClient
import HTTP
import Model
import Platform

/// The surroundings of a command: the daemon it asks and the console it prints to.
struct Session: Sendable {
    typealias Upgrader = @Sendable (HTTPRequest) async throws -> HTTPUpgrade

    let endpoint: Endpoint
    let engine: EngineClient
    /// Sends a request that asks for a raw stream.
    let upgrader: Upgrader
    /// Sends a request as it is, with the user's credentials, and returns any answer. A raw stream is its `takeover`.
    let forward: HTTPHandler
    var console: Console
    /// The input for commands in containers.
    var input: Input
    let format: OutputFormat
    /// The host as named on the command line; nil for the default.
    let host: String?
    /// Environment variables that commands read.
    let environment: [String: String]
    /// The clock of waits and time limits.
    let time: any TimeSource

    /// The time of day, from which ages in tables are counted.
    var now: Timestamp { time.wall }

    func show(_ listing: Listing) throws { console.write(try listing.text(format, width: console.width)) }

    /// Prints the objects of one node, followed by `noteOtherNodes`.
    func show(_ listing: Listing, allNodes command: String) async throws {
        try show(listing)
        await noteOtherNodes(command)
    }

    /// Says on standard error that a table shows one node, if the cluster has others. Formats for programs get no note.
    ///
    /// - Parameter command: the command that covers all nodes.
    func noteOtherNodes(_ command: String) async {
        // Workers and limited tokens are not given the number of nodes.
        guard case .table = format, let swarm = try? await engine.fetch(SystemInfo.self, ["info"]).swarm,
            swarm.localNodeState != .inactive, swarm.nodes != 1
        else { return }
        console.warn("This list shows only this node. For all nodes, run 'clusterctl \(command)'.")
    }

    /// Prints objects as `inspect` does: an array of JSON, or a template's line for each.
    func show(_ objects: [JSONValue]) throws {
        switch format {
        case .table, .json: console.line(JSONValue.array(objects).pretty)
        case .template: try show(Listing([:], rows: objects.map { .init(cells: [], object: $0, id: "") }))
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
                    let words = (error as? EngineError).map { $0.plainMessage } ?? "\(error)"
                    console.warn("\(name): \(words)")
                }
                failures.append(error)
            }
        }
        guard let first = failures.first else { return }
        throw names.count == 1 ? first : Failure("\(failures.count) of \(names.count) failed")
    }

    /// Connects to a program in a container.
    ///
    /// - Parameter hasTerminal: whether the program has one. Its output then comes without frames.
    func connect(
        _ path: [String], query: [(String, String?)] = [], json: (any Encodable & Sendable)? = nil, hasTerminal: Bool
    ) async throws -> ContainerStream {
        let stream = try await engine.upgrade(path, query: query, json: json, by: upgrader)
        return ContainerStream(stream: stream, isFramed: !hasTerminal)
    }
}
