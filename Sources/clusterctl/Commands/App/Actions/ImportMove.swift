import APIClient
import Compose
import Model
import Platform
import Stacks

/// The part of an import during which the stack is stopped.
struct ImportMove {
    private struct Copied: Decodable {
        let canUndo: Bool?

        enum CodingKeys: String, CodingKey { case canUndo = "CanUndo" }
    }

    /// As it was before the import.
    let client: ClientStack
    let provider: Provider
    let source: ImportSource
    /// The new connection.
    let connection: StackConnection
    /// The input of the action, without `Step`.
    let request: [String: JSONValue]
    /// The running services, except for the source.
    let writers: [Service]
    let session: Session

    private var stack: String { client.name }
    private var sourceServices: [Service] { [source.service].compactMap(\.self) }

    /// Stops the stack, copies the data, and deploys the connection.
    func run(_ arguments: Arguments) async throws {
        let output: [UInt8]
        do {
            try await run(StackStop.self, on: writers)
            output = try await step("copy")
        } catch {
            try? await run(StackStart.self, on: writers)
            throw error
        }
        do {
            // A release starts a stack that is stopped as a whole, in the order of its dependencies.
            try await run(StackStop.self, on: sourceServices)
            try await ClientStack(stack, session).add(connection, arguments)
        } catch {
            await report(error)
            do {
                try await session.awaitReleases(of: stack, arguments)
                guard (try? JSON.decode(Copied.self, from: output))?.canUndo == true else {
                    throw Failure("\(provider.stack) cannot make the source writable again")
                }
                try await unlockSource()
            } catch {
                await report(error)
                throw await keepConnection()
            }
            throw await resumeWithSource()
        }
    }

    /// Makes the source writable, once nothing can write to the copy. The provider refuses if the copy has newer data.
    private func unlockSource() async throws {
        guard try await session.engine.releases(of: stack).unfinished.isEmpty,
            try await ClientStack(stack, session).connections == client.connections
        else { throw Failure("the release of \(stack) was not rolled back") }
        session.console.line("Returning \(stack) to its source")
        try await run(StackStop.self, on: writers)
        if !client.connections.contains(where: { $0.provider == provider.stack && $0.name == connection.name }) {
            try await provider.disconnect(connection)
        }
        try await run(StackStart.self, on: sourceServices)
        // A failed release leaves its new secrets, which the next deployment would combine with the source's host.
        try await client.restoreVariables(of: connection)
        _ = try await step("undo")
    }

    private func resumeWithSource() async -> Failure {
        let advice = "Correct the cause, deploy \(stack), and repeat this command with --replace."
        do { try await run(StackStart.self, on: writers) } catch {
            await report(error)
            return Failure(
                "\(stack) did not start with \(provider.stack). Its source is writable again",
                hint: "Run 'clusterctl stack start \(stack)'. \(advice)")
        }
        return Failure("\(stack) did not start with \(provider.stack), and runs with its source again", hint: advice)
    }

    /// Leaves the stack so that its next release uses the copy.
    private func keepConnection() async -> Failure {
        let connect =
            "clusterctl app connect \(provider.stack) \(stack) --variable \(connection.variable ?? "") --database \(connection.name)"
        let message = "the current data of \(stack) is in \(provider.stack), but \(stack) did not start with it"
        do {
            try await ClientStack(stack, session).storeWithoutRelease(provider.connect(connection))
            try await run(StackStop.self, on: sourceServices)
        } catch {
            await report(error)
            // `app connect` does not replace the connection to another provider.
            let other = client.connections.first { $0.variable == connection.variable && $0.provider != provider.stack }
            let command = other.map { "clusterctl app switch \($0.provider) \(provider.stack) \(stack)" } ?? connect
            return Failure(message, hint: "Correct the cause, and run:\n  clusterctl stack stop \(stack)\n  \(command)")
        }
        let deploy = "clusterctl stack deploy \(stack) -c FILE"
        return Failure(
            message,
            hint:
                "The connection is stored. If the cause is in the Compose files, correct them, and push them or run:\n"
                + "  \(deploy)\nOtherwise correct the cause, and run:\n  \(connect)")
    }

    private func report(_ error: any Error) async {
        var failure = error as? Failure ?? Failure("\(error)")
        if let error = error as? EngineError { failure = await Advice.failure(for: error, session: session) }
        session.console.warn(failure.message)
    }

    private func step(_ name: String) async throws -> [UInt8] {
        var request = request
        request["Step"] = .string(name)
        request["Variables"] = .object(connection.values.mapValues(JSONValue.string))
        return try await provider.runInNewTask(.importData, request, joining: source.networks)
    }

    /// Runs `stack stop` or `stack start`, unless there are no services.
    private func run(_ command: any Command.Type, on services: [Service]) async throws {
        guard !services.isEmpty else { return }
        var arguments = Arguments(path: command.syntax.path)
        arguments.positionals = [stack] + services.compactMap(\.name)
        try await command.run(arguments, in: session)
    }
}
