import APIClient
import Compose
import HTTP
import Model
import Platform

/// Changes the number of replicas of services.
enum ServiceScale: Command {
    static let syntax = Syntax(
        path: ["service", "scale"], summary: "Change the number of replicas of services",
        positionals: [.init("SERVICE=N", "Service and its new number of replicas", .many)],
        options: [Hazards.serviceOption] + ConvergenceWait.options,
        examples: [.init("clusterctl service scale web=5 api=2", "Scale two services")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        var wanted: [(name: String, replicas: UInt64)] = []
        for word in arguments.positionals {
            let parts = word.split(byte: "=", omittingEmptySubsequences: false)
            guard parts.count == 2, let replicas = UInt64(parts[1]), replicas <= Stack.mostReplicas else {
                throw arguments.usage(
                    "'\(word)' must be SERVICE=N, such as web=3, with N from 0 to \(Stack.mostReplicas)")
            }
            wanted.append((String(parts[0]), replicas))
        }
        var ids: [String] = []
        for (name, replicas) in wanted {
            let (id, note) = try await Retry.outOfSequence {
                let service = try await session.engine.fetch(
                    Service.self, ["services", name], query: [("insertDefaults", "false")])
                var spec = service.spec
                try spec.scale(to: replicas)
                try await Hazards.confirm(spec, after: service.spec, arguments, session)
                // An update that changes nothing would resume a paused one.
                if spec.mode != service.spec.mode || service.updateStatus == nil {
                    // Meant as a change also where the managers choose the number.
                    try await service.update(to: spec, session, query: [("scale", "1")])
                }
                return (service.id, ScalingText.afterScaling(service, to: replicas))
            }
            session.console.line("\(name) scaled to \(replicas)")
            if let note { session.console.line(note) }
            ids.append(id)
        }
        try await ConvergenceWait.run(ids, arguments, in: session, isScaling: true)
    }
}
