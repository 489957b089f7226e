import Engine
import Model
import Platform
import Synchronization

/// The node's rights to write to its volumes with `failover=auto`. A node outside of a cluster needs none.
final class VolumeLeases: Sendable {
    private enum Limits {
        /// How long a container waits for a lease before its start fails.
        static let wait: Duration = .seconds(20)
        static let poll: Duration = .milliseconds(50)
        static let watch: Duration = .seconds(1)
        static let guardStart: Duration = .seconds(30)
    }

    private let files: LeaseFiles
    private let host: VolumeHost
    private let loop: EventLoop
    private let writing = Mutex(())
    private let extensions = Signal()
    private let starting = Gate(width: 1)

    init(_ host: VolumeHost, loop: EventLoop) {
        files = LeaseFiles(directory: host.runDirectory + "/leases")
        self.host = host
        self.loop = loop
    }

    /// The lineages that have a lease, ended or not.
    var lineages: some Collection<String> { files.ends.keys }

    /// Gives a volume its first lease on this node. That needs no leader, because the managers count from the report that tells them of it.
    func begin(_ lineage: String) async throws {
        if host.isMember() { try await extend([lineage], from: loop.time.monotonic) }
    }

    /// - Parameter start: when the node asked the leader.
    func extend(_ lineages: [String], from start: Duration) async throws {
        let end = min(start, loop.time.monotonic) + VolumeSettings.lease
        try writing.withLock { _ in
            for lineage in lineages where PoolVolume.isID(lineage) && files.end(of: lineage) ?? .zero < end {
                try files.setEnd(of: lineage, to: end)
            }
        }
        extensions.wake()
        try await ensureGuard()
    }

    /// Lets the containers of a volume run without a lease.
    func lift(_ lineage: String) { writing.withLock { _ in try? files.setEnd(of: lineage, to: nil) } }

    /// The volume is gone.
    func forget(_ lineage: String) { writing.withLock { _ in try? Files.remove("\(files.directory)/\(lineage)") } }

    /// Returns once the volume has a lease, and a guard enforces it.
    func require(_ lineage: String, for name: String) async throws {
        guard host.isMember() else { return }
        let isHeld = try await loop.time.poll(every: Limits.poll, within: Limits.wait) {
            files.end(of: lineage) ?? .zero > loop.time.monotonic + VolumeSettings.lease / 3
        }
        guard isHeld else {
            throw EngineError(
                .conflict,
                "the volume \(name) has failover=auto, and this node has no lease for it. It needs a leader of the cluster"
            )
        }
        try await ensureGuard()
    }

    /// Notes a container for the guard. All volumes do this, because `failover` can be turned on while it runs.
    func register(_ run: VolumeRun, on lineage: String) throws {
        try files.setCgroup(of: run.container.id, using: lineage, to: run.cgroup)
    }

    func unregister(_ containerID: String, from lineage: String) {
        try? files.setCgroup(of: containerID, using: lineage, to: nil)
    }

    /// Does the guard's work too, in case that hangs, and logs the leases that end. Runs until it is cancelled.
    func watch() async {
        var ended: Set<String> = []
        await ControlLoop(to: "enforce leases", on: loop.time, wokenBy: extensions, rest: .fixed(Limits.watch)).run {
            let now = loop.time.monotonic
            LeaseGuard.enforce(files, at: now)
            let present = Set(files.ends.filter { $0.value <= now }.keys)
            for lineage in present.subtracting(ended).sorted() {
                Logger("volumes").warning(
                    "the lease of a volume has ended, its containers are killed", ["lineage": lineage])
            }
            ended = present
            return files.ends.isEmpty ? nil : .zero
        }
    }

    /// Starts the guard if there are leases and it does not run.
    func ensureGuard() async throws {
        await starting.enter()
        defer { starting.leave() }
        guard !files.ends.isEmpty, !LeaseGuard.isRunning(files) else { return }
        var command = LeaseGuard.launch(files)
        command.cgroups = try Cgroups.system.makeAccountingGroups("\(host.cgroup)/\(LeaseGuard.command)")
        var child: ChildProcess?
        let isRunning = try await loop.time.poll(every: Limits.poll, within: Limits.guardStart) {
            if files.ends.isEmpty || LeaseGuard.isRunning(files) { return true }
            // It has ended if it met the lock that this check takes for a moment.
            if child == nil || child?.status != nil { child = try ChildProcess.spawn(command, loop: loop) }
            return false
        }
        guard isRunning else {
            throw EngineError(.runtime, "the process that enforces the leases of volumes does not start")
        }
    }
}
