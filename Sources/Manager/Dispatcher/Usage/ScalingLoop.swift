import Balancing
package import Model
import Planning
package import Platform
package import Store

/// The leader's part in automatic scaling: looks at the services that ask for it, and writes their new numbers of replicas. The
/// planners do the rest.
package struct ScalingLoop: Sendable {
    enum Limits {
        /// Between two looks: agents measure every 10 s.
        static let interval: Duration = .seconds(10)
    }

    package let store: Store
    package let proposer: any Proposer
    package let clock: any TimeSource
    package let usage: UsageBoard
    /// The requests a second that the routes of each service get, by its ID.
    var requests: @Sendable () async -> [String: Double] = { [:] }

    package init(
        store: Store, proposer: any Proposer, clock: any TimeSource, usage: UsageBoard,
        requests: @escaping @Sendable () async -> [String: Double] = { [:] }
    ) {
        self.store = store
        self.proposer = proposer
        self.clock = clock
        self.usage = usage
        self.requests = requests
    }

    /// Until the task is cancelled: the term's end.
    package func run() async {
        var scalers: [String: Autoscaler] = [:]
        let loop = ControlLoop(to: "scale services", on: clock, rest: .fixed(Limits.interval))
        await loop.run(watching: [Service.self], in: store) {
            await look(&scalers)
            return scalers.isEmpty ? nil : Limits.interval
        }
    }

    /// Decides on each service once.
    ///
    /// - Parameter scalers: what is remembered of each, by its ID.
    func look(_ scalers: inout [String: Autoscaler]) async {
        let (requests, snapshot, figures) = (await requests(), store.snapshot, usage.figures)
        var notes: [String: String] = [:]
        var known: [String: Autoscaler] = [:]
        for service in snapshot.all(Service.self) where service.spec.isScaled {
            // Labels that cannot be read were refused by the API.
            guard let policy = try? service.spec.scalePolicy(), let replicas = service.spec.replicas,
                service.sleepPhase == .awake
            else { continue }
            var scaler = scalers[service.id] ?? Autoscaler(begin: clock.monotonic)
            let running = snapshot.tasks(ofService: service.id).filter {
                $0.status.state == .running && $0.desiredState == .running && $0.nodeID.map(snapshot.isUp) == true
            }
            let used = running.compactMap(figures.of).map { own in
                var own = own
                own.requests = requests[service.id].map { $0 / Double(running.count) }
                return own
            }
            let verdict = scaler.decide(
                policy,
                .init(
                    replicas: Int(clamping: replicas), usage: used,
                    isUpdating: UpdateState.isUnderWay(service.updateStatus?.state),
                    lastChange: service.scaling?.decisions.first?.at, heldSince: service.scaling?.heldSince,
                    now: clock.wall, monotonic: clock.monotonic))
            known[service.id] = scaler
            switch verdict {
            case .stay(let why): notes[service.id] = why
            case .change(let wanted, let why):
                notes[service.id] = why
                await scale(service, from: replicas, to: UInt64(wanted), why)
            }
        }
        scalers = known
        usage.set(notes: notes)
    }

    private func scale(_ service: Service, from replicas: UInt64, to wanted: UInt64, _ why: String) async {
        let log = Logger("autoscaler")
        do {
            try await store.update(through: proposer, at: clock.wall) { transaction in
                // A user may have changed it meanwhile: then it is looked at again.
                guard var current = transaction.get(Service.self, service.id), current.spec.replicas == replicas,
                    current.spec.scaleLabels == service.spec.scaleLabels,
                    !UpdateState.isUnderWay(current.updateStatus?.state)
                else { return }
                current.scale(to: wanted, because: why, at: transaction.now)
                try transaction.put(current)
            }
            log.info(
                "scaled a service",
                ["service": service.name ?? service.id, "from": replicas, "to": wanted, "reason": why])
        } catch {
            log.warning("cannot scale a service yet", ["service": service.name ?? service.id, "error": "\(error)"])
        }
    }
}

extension Service {
    /// Sets the number of replicas and notes why.
    mutating func scale(to wanted: UInt64, because reason: String, at now: Timestamp) {
        var scaling = scaling ?? ScalingStatus()
        scaling.note(ScalingDecision(at: now, from: spec.replicas ?? 0, to: wanted, reason: reason))
        self.scaling = scaling
        spec.mode = .replicated(wanted)
    }

    /// The service after a user has changed it from `former`. Where the managers choose the number of replicas, it stays theirs.
    ///
    /// - Parameter setsReplicas: whether the user wants to set it all the same, until there is a reason for another.
    package func keepingScale(of former: Service, setsReplicas: Bool, at now: Timestamp) -> Service {
        var result = self
        guard spec.isScaled, let present = former.spec.replicas, let given = spec.replicas else {
            result.scaling = nil
            return result
        }
        guard former.spec.isScaled else { return result }
        if spec.scaleLabels != former.spec.scaleLabels { result.scaling?.heldSince = nil }
        if !setsReplicas {
            result.spec.mode = former.spec.mode
        } else if given != present {
            result.spec.mode = former.spec.mode
            result.scale(to: given, because: "set by a user", at: now)
            result.scaling?.heldSince = now
        }
        return result
    }
}
