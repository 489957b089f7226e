import APIClient
import HTTP
import Model
import Stacks

/// Changes one setting of several services of a stack, outside of releases.
enum StackServiceEdit {
    static let positionals: [Syntax.Positional] = [
        StackFileArguments.optionalName, .init("SERVICE", "Service name in the Compose files (default all)", .any),
    ]

    /// - Parameters:
    ///   - verb: printed after the name of each changed service.
    ///   - wakes: whether a sleeping service is written although it has not changed, which wakes its stack.
    ///   - order: for a stop, which edits a service once its dependents have stopped.
    ///   - edit: changes the spec, or leaves it as it is.
    /// - Returns: the IDs of the changed services.
    static func run(
        _ arguments: Arguments, _ session: Session, verb: String, wakes: Bool = false, order: DependentsFirst? = nil,
        edit: (inout ServiceSpec) -> Void
    ) async throws -> [String] {
        try await run(
            arguments.positionals.dropFirst(), of: arguments.positionals[0], session, verb: verb, wakes: wakes,
            order: order, edit: edit)
    }

    /// Edits the services that have these names in the stack's files, or all services if no name is given.
    static func run(
        _ names: ArraySlice<String> = [], of stack: String, _ session: Session, verb: String, wakes: Bool = false,
        order: DependentsFirst? = nil, edit: (inout ServiceSpec) -> Void
    ) async throws -> [String] {
        let releases = try await session.engine.releases(of: stack)
        if let release = releases.last, release.state == .applying {
            throw Failure("release \(release.number) of \(stack) is being rolled out", hint: releases.waitAdvice)
        }
        var changed: [String] = []
        func change(_ service: Service) async throws {
            try await Retry.outOfSequence {
                let current = try await session.engine.fetch(Service.self, ["services", service.id])
                var spec = current.spec
                edit(&spec)
                guard spec != current.spec || wakes && service.isSleeping else { return }
                try await current.update(to: spec, session)
                session.console.line("service \(service.name ?? service.id) \(verb)")
                changed.append(service.id)
            }
        }
        let services = try await StackServiceNames.choose(names, of: stack, session)
            .filter { !$0.spec.isOneTimeCommand }
        if let order {
            try await order.run(services, stop: change)
        } else {
            for service in services { try await change(service) }
        }
        if changed.isEmpty { session.console.line("No service of \(stack) had to be \(verb)") }
        return changed
    }
}
