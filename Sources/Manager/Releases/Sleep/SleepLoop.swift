import Backups
import ControlAPI
import Dispatcher
import Model
import Planning
import Platform
import Stacks
import Store

/// The leader's loop that puts idle stacks to sleep and wakes them. It writes the phases that `SleepPolicy` chooses, and the planners and
/// the proxies follow these.
struct SleepLoop: Sendable {
    /// The loop's memory of all stacks. Pure.
    struct Stacks {
        private var policies: [String: SleepPolicy] = [:]
        /// The dependencies of the stacks' newest releases, by release ID.
        private var dependencies: [String: SleepingStack.Dependencies] = [:]

        /// Writes the next phases.
        ///
        /// - Returns: the time until the next round; nil if only a change needs one.
        mutating func plan(_ transaction: inout Transaction, _ proxies: ProxyUse, at now: Duration) throws -> Duration?
        {
            let snapshot = transaction.snapshot
            let services = snapshot.all(Service.self)
            let names = Set(snapshot.services(with: .sleep).compactMap(\.spec.stack))
            // A service that has left its stack wakes as a stack of its own.
            let members = Dictionary(
                grouping: services.filter { $0.sleep != nil || $0.spec.stack.map(names.contains) == true }
            ) {
                $0.spec.stack ?? $0.id
            }
            let (former, groups) = (self, ServiceGroups(snapshot))
            var obstacles = SleepObstacles(services, proxies.plan, snapshot)
            var facts = proxies.facts
            facts.backedUpServices = snapshot.servicesWithDueBackupCommand
            var waits: [Duration] = []
            self = Stacks()
            for (name, services) in members.sorted(by: { $0.key < $1.key }) {
                let release = snapshot.releases(of: name).basis
                let order = release.map { former.dependencies[$0.id] ?? SleepingStack.dependencies(in: $0, snapshot) }
                if let release { dependencies[release.id] = order }
                let stack = SleepingStack(name, services: services, order ?? [:], groups, snapshot)
                var policy = former.policies[name] ?? SleepPolicy()
                let obstacle = stack.idleTime == nil ? nil : obstacles.of(stack)
                let (states, wait) = policy.decide(stack, obstacle: obstacle, facts, wall: transaction.now, now: now)
                policies[name] = policy
                if let wait { waits.append(wait) }
                for var service in services where service.sleep != states[service.id] {
                    service.sleep = states[service.id]
                    try transaction.put(service)
                }
            }
            return waits.min()
        }
    }

    private enum Limits {
        static let rest = ControlLoop.Rest.times(1, within: .milliseconds(1)...(.milliseconds(100)))
        /// Requests wait for a round that has met another write.
        static let retry = Backoff(from: .milliseconds(2), to: .seconds(1))
    }

    let store: Store
    let proposer: any Proposer
    let clock: any TimeSource
    let proxies: ProxySessions

    /// Runs until the term ends.
    func run() async {
        var stacks = Stacks()
        let changes = Signal()
        // This includes each change of services, tasks and nodes.
        proxies.onChange { [store] in if !store.snapshot.services(with: .sleep).isEmpty { changes.wake() } }
        let loop = ControlLoop(
            to: "change the sleep of stacks", on: clock, wokenBy: changes, rest: Limits.rest, retry: Limits.retry)
        await loop.run(watching: [ClusterBackup.self, StackRelease.self], in: store) {
            guard !store.snapshot.services(with: .sleep).isEmpty, let status = proxies.status else {
                stacks = Stacks()
                return nil
            }
            var transaction = Transaction(store.snapshot, at: clock.wall)
            let use = ProxyUse(status.plan, asOf: status.revision, status.reports, store.snapshot, at: clock.wall)
            let wait = try stacks.plan(&transaction, use, at: clock.monotonic)
            guard !transaction.isEmpty else { return wait }
            try await store.commit(transaction, through: proposer)
            return .zero
        }
    }
}

extension Snapshot {
    /// The IDs of the services with a backup command whose data the running backup saves.
    fileprivate var servicesWithDueBackupCommand: Set<String> {
        guard let backup = all(ClusterBackup.self, where: { $0.phase == .running }).first else { return [] }
        let candidates = services(with: .sleep).filter {
            $0.backupCommand != nil && (backup.stack == nil || backup.stack == $0.spec.stack)
        }
        guard !candidates.isEmpty else { return [] }
        let selection = BackupSelection(self)
        let users = selection.groups(only: backup.volumeID).joined().flatMap(selection.services.uses).map(\.service.id)
        return Set(users).intersection(candidates.map(\.id))
    }
}
