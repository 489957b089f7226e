import Compose
import Model
import Routes

/// Routes that a deployment passes from one service to another. The new one gets them first, and the former gives them up once the new
/// one runs, so that they are served all the time.
enum RouteHandover {
    /// The services of the stack that take routes from this one.
    static func takers(from holder: Service, in stack: Stack) -> [StackService] {
        let held = places(of: holder.spec)
        return held.isEmpty
            ? [] : stack.services.filter { $0.spec.name != holder.name && !places(of: $0.spec).isDisjoint(with: held) }
    }

    /// Whether a service that is pruned can stay until its successors run. It cannot if they may need its ports or its data.
    static func canWait(_ service: Service, in stack: Stack) -> Bool {
        let hasFiles =
            service.spec.taskTemplate.containerSpec?.mounts?.contains { $0.readOnly != true && $0.type != .tmpfs }
            == true
        return !hasFiles && service.spec.endpointSpec?.ports?.isEmpty != false
            && !takers(from: service, in: stack).isEmpty
    }

    /// Waits for those takers of a service's routes that are among the written ones.
    static func waitForTakers(
        from holder: Service, in stack: Stack, written: Set<String>, _ arguments: Arguments, _ session: Session
    ) async throws {
        for name in takers(from: holder, in: stack).compactMap(\.spec.name) where written.contains(name) {
            try await DependencyWait.wait(for: name, .healthy, isUpdated: true, holder.name ?? "", arguments, session)
        }
    }

    /// Traefik's labels count too, because the client may not read whether they are turned on.
    private static func places(of spec: ServiceSpec) -> Set<String> {
        var settings = ProxySettings()
        settings.readsTraefikLabels = true
        return Set(RouteSet(of: spec, settings).routes.map(\.place))
    }
}
