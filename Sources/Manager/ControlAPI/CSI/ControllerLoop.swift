package import Model
import Planning
package import Platform
package import Store

/// The leader's loop that has the controllers of plugins create, attach, grow, detach and delete volumes.
///
/// The state says what is needed before each call, and a call is repeated until its success is in the state. It makes one call at a time
/// for each volume, as the specification asks.
package actor ControllerLoop {
    package typealias Send = @Sendable (ControllerCall, _ nodeID: String) async throws -> ControllerCall.Answer

    private struct Key: Hashable {
        let volumeID: String
        let action: ControllerCall.Action
    }

    private struct Setback {
        var retry = Limits.retry
        var retryAt = Duration.zero
        /// After a final error: what the call was made of. It is repeated once that has changed.
        var refused: (spec: CSIVolumeSpec, secrets: [String: String], instances: [String])?
    }

    private enum Limits {
        static let rest: Duration = .milliseconds(200)
        static let callsAtOnce = 8
        static let retry = Backoff(from: .milliseconds(200), to: .seconds(60))
        /// Longer than the node waits for the plugin.
        static let call: Duration = .seconds(150)
        /// Failures before a problem is shown.
        static let quietFailures = 2
    }

    private let store: Store
    private let proposer: any Proposer
    private let clock: any TimeSource
    private let send: Send
    private let signal = Signal()
    /// The calls under way, by the ID of the volume.
    private let calls: KeyedJobs<String>
    private var setbacks: [Key: Setback] = [:]

    package init(store: Store, proposer: any Proposer, clock: any TimeSource, send: @escaping Send) {
        (self.store, self.proposer, self.clock, self.send) = (store, proposer, clock, send)
        calls = KeyedJobs(waking: signal)
    }

    /// Runs until the term ends.
    package func run() async {
        let loop = ControlLoop(to: "call CSI plugins", on: clock, wokenBy: signal, rest: .fixed(Limits.rest))
        await loop.run(watching: [CSIVolume.self, CSINode.self, Node.self, Secret.self], in: store) {
            let now = clock.monotonic
            startCalls(at: now)
            return setbacks.values.map { $0.retryAt - now }.filter { $0 > .zero }.min()
        }
        await calls.stop()
    }

    private func startCalls(at now: Duration) {
        let snapshot = store.snapshot
        let volumes = snapshot.all(CSIVolume.self) { !$0.neededActions.isEmpty }
        let needed = Set(
            volumes.flatMap { volume in volume.neededActions.map { Key(volumeID: volume.id, action: $0) } })
        setbacks = setbacks.filter { needed.contains($0.key) }
        for volume in volumes where !calls.contains(volume.id) && calls.count < Limits.callsAtOnce {
            let controllers = snapshot.controllers(for: volume)
            let order = snapshot.order(for: volume)
            for action in volume.neededActions where !controllers.isEmpty {
                let setback = setbacks[Key(volumeID: volume.id, action: action)] ?? Setback()
                let isRefused =
                    setback.refused.map { $0 == (volume.spec, order.secrets, controllers.map(\.plugin.instance)) }
                    ?? false
                guard setback.retryAt <= now, !isRefused else { continue }
                let nodeID = controllers[setback.retry.count / 3 % controllers.count].nodeID
                calls.start(volume.id) { await self.perform(ControllerCall(action, order), on: nodeID) }
                break
            }
        }
    }

    private func perform(_ call: ControllerCall, on nodeID: String) async {
        let (volume, key) = (call.order.volume, Key(volumeID: call.order.volume.id, action: call.action))
        var answer: ControllerCall.Answer
        do { answer = try await withTimeLimit(Limits.call, on: clock) { [send] in try await send(call, nodeID) } } catch
        {
            answer = .failed("\(error)", isFinal: false)
        }
        if case .failed(_, let isFinal) = answer {
            var setback = setbacks[key] ?? Setback()
            setback.retryAt = clock.monotonic + setback.retry.next()
            let instances = store.snapshot.controllers(for: volume).map(\.plugin.instance)
            setback.refused = isFinal ? (volume.spec, call.order.secrets, instances) : nil
            setbacks[key] = setback
            guard isFinal || setback.retry.count > Limits.quietFailures else { return }
        }
        // If this is lost, the call is made again.
        _ = try? await store.update(through: proposer, at: clock.wall) { [answer] in
            try Self.note(answer, to: call, in: &$0)
        }
    }

    static func note(_ answer: ControllerCall.Answer, to call: ControllerCall, in transaction: inout Transaction) throws
    {
        guard var volume = transaction.get(CSIVolume.self, call.order.volume.id) else { return }
        volume.problems[call.action.name] = nil
        switch (call.action, answer) {
        case (_, .failed(let reason, let isFinal)):
            volume.problems[call.action.name] = String(reason.prefix(600))
            if call.action == .create { volume.isRefused = isFinal }
        case (.delete, _): return transaction.delete(CSIVolume.self, volume.id)
        case (_, .volume(let info)): (volume.info, volume.isRefused) = (info, false)
        case (.attach(let nodeID), .attached(let context)):
            if let place = volume.claims.firstIndex(where: { $0.nodeID == nodeID && $0.state == .attaching }) {
                (volume.claims[place].state, volume.claims[place].context) = (.attached, context)
            }
        case (.detach(let nodeID), _): volume.claims.removeAll { $0.nodeID == nodeID && $0.state == .detaching }
        default: break
        }
        volume.problems = volume.problems.filter { name, _ in volume.neededActions.contains { $0.name == name } }
        if volume.isRemoved, volume.isRefused {
            transaction.delete(CSIVolume.self, volume.id)
        } else {
            try transaction.put(volume)
        }
    }
}

extension CSIVolume {
    /// The calls to the controller that it needs, the most urgent first.
    ///
    /// A volume that is removed before its creation was confirmed is created first: only that gives the ID to delete it by.
    var neededActions: [ControllerCall.Action] {
        guard let info else { return [.create] }
        let (detached, attached) = (claims.filter { $0.state == .detaching }, claims.filter { $0.state == .attaching })
        // Some plugins grow only unused volumes, so a drained volume is detached first.
        let mayGrow = spec.availability == .drain ? claims.isEmpty : !claims.contains { $0.state == .unmounting }
        let rest: [ControllerCall.Action] =
            isRemoved ? (claims.isEmpty ? [.delete] : []) : spec.requiredBytes > info.capacity && mayGrow ? [.grow] : []
        return detached.map { .detach(nodeID: $0.nodeID) } + attached.map { .attach(nodeID: $0.nodeID) } + rest
    }
}

extension ControllerCall.Action {
    /// Its key in `CSIVolume.problems`.
    var name: String {
        switch self {
        case .attach(let nodeID): "attach \(nodeID)"
        case .detach(let nodeID): "detach \(nodeID)"
        case .create, .grow, .delete: "\(self)"
        }
    }
}
