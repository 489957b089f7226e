import Model
import Platform
import Raft
import Store

@testable import ControlAPI
@testable import ManagerTestSupport
@testable import Planning
@testable import Reconciliation

/// What users do with the kinds of workload of this seed.
extension ControlPlaneSimulation {
    func service(_ name: WorkloadService) -> Service? { state.snapshot.named(Service.self, name.rawValue).first }

    // MARK: Before the faults

    /// Creates the services, and brings about what must not be left to chance.
    func deployWorkload() throws {
        while workload.contains(where: { state.snapshot.named(Service.self, $0.name ?? "").isEmpty }) {
            createMissingServices()
            try run(for: .seconds(1))
            if elapsed > .seconds(60) { fail("the services cannot be created") }
        }
        try wait(atMost: .seconds(60)) { difference(withJobs: false) }
        if kinds.contains(.backups) { try setUpBackups() }
        if kinds.contains(.leader) {
            change(service(.elected), "an update with a handover") { $0.force() }
            try wait(atMost: .seconds(60)) { milestones[.leaderHandedOver] == nil ? "no leader hands over" : nil }
        }
        if kinds.contains(.priorities) {
            scale(.high, within: 2...2)
            try run(for: .seconds(1))
        }
        guard kinds.contains(.scheduledJobs) else { return }
        // The second run is due while the first one goes on.
        for _ in 0..<2 {
            try leapToNextMinute()
            try run(for: .milliseconds(500))
        }
    }

    func createMissingServices() {
        let suffix = identifiers.next().suffix(4)
        write("create the missing services") { [workload] transaction in
            for spec in workload where transaction.snapshot.named(Service.self, spec.name ?? "").isEmpty {
                let rules = ServiceRules(view: try AccessView(transaction.snapshot, tokenID: nil))
                let service = try rules.create(spec, id: "\(spec.name ?? "")-\(suffix)", at: transaction.now)
                try transaction.put(service)
                try VersionHistory.note(service, after: nil, by: "user", "created", in: &transaction)
            }
        }
    }

    // MARK: During the faults

    func workloadCommand() throws {
        switch pick(kinds) {
        case .jobs: jobCommand()
        case .scheduledJobs: try scheduleCommand()
        case .group: groupCommand()
        case .canaries: stagedCommand(.canary, replicas: 2...5)
        case .blueGreen: stagedCommand(.blueGreen, replicas: 1...4)
        case .priorities:
            switch random.below(4) {
            case 0: scale(.low, within: 5...9)
            case 1: update(service(.high))
            default: scale(.high, within: 0...4)
            }
        case .autoscaling: if random.below(3) == 0 { update(service(.scaled)) } else { try leapToNextMinute() }
        case .volumes: volumeCommand(among: [.database, .shards, .anonymous])
        case .backups: volumeCommand(among: [.shopDatabase, .shopFiles])
        case .leader: leaderCommand()
        case nil: break
        }
    }

    private func scale(_ name: WorkloadService, within range: ClosedRange<UInt64>) {
        let replicas = range.lowerBound + random.below(UInt64(range.count))
        change(service(name), "\(replicas) replicas") { if !$0.isGlobal { $0.mode = .replicated(replicas) } }
    }

    private func leaderCommand() {
        guard let service = service(.elected) else { return }
        switch random.below(6) {
        case 0: update(service)
        case 1: scale(.elected, within: 1...4)
        default:
            guard let task = pick(state.snapshot.tasks(ofService: service.id).filter(\.runsAsDesired)) else { return }
            note("the election of \(task.id) is disturbed")
            leaders.disturb(task.id)
        }
    }

    private func jobCommand() {
        guard let job = service(random.below(3) == 0 ? .globalJob : .job) else { return }
        switch random.below(6) {
        case 0: change(job, "another run") { $0.force() }
        case 1, 2:
            guard let atOnce = job.spec.completions?.atOnce else { return }
            let total = 1 + random.below(6)
            change(job, "\(total) completions") { $0.mode = .replicatedJob(total: total, atOnce: UInt64(atOnce)) }
        case 3, 4: apply(to: job, "a run beside the others") { try $0.run($1, with: [:], at: $2).0 }
        default:
            guard let number = pick((job.jobRuns ?? []).filter { $0.cause == .request && !$0.isOver })?.number else {
                return
            }
            apply(to: job, "stop run \(number)") { try $0.stop(number, of: $1, at: $2) }
        }
    }

    /// A run is due. Sometimes the leader ends just when it begins the run, and the same time comes again for the next leader, whose
    /// clock is behind.
    private func scheduleCommand() throws {
        try leapToNextMinute()
        guard random.below(2) == 0, let former = leader else { return }
        try run(for: .microseconds(Int64(random.below(30_000))))
        note("\(former.id) ends, and the clocks of the others are behind")
        for other in managers where other !== former {
            other.clock.error = former.clock.error - .milliseconds(Int64(random.below(5_000)))
        }
        former.stop(byPowerLoss: false)
        try former.start()
    }

    /// Sets all clocks forward, and runs until the leader's next minute begins. Waiting for it would make a run many times as long.
    private func leapToNextMinute() throws {
        guard let now = leader?.clock.wall else { return }
        time.leap += .seconds(59 - now.seconds % 60)
        note("all clocks are set forward")
        // The planners wait by the monotonic clock, and look at the time of day again when a job changes.
        for name in [WorkloadService.skippingJob, .replacingJob] {
            change(service(name), "another label") { $0.labels?["changed"] = "\(now.seconds)" }
        }
        try run(for: .seconds(1) - .nanoseconds(now.nanoseconds))
    }

    /// A removed service is created again at once, while its tasks still stop.
    private func volumeCommand(among names: [WorkloadService]) {
        let name = pick(names) ?? .database
        guard let id = service(name)?.id else { return createMissingServices() }
        switch random.below(5) {
        case 0, 1:
            write("remove \(id)") { if let service = $0.get(Service.self, id) { try $0.remove(service) } }
            time.after(.milliseconds(Int64(random.below(1_000)))) { [self] in createMissingServices() }
        case 2: scale(name, within: 0...(name == .shards ? 3 : 1))
        default: update(service(name))
        }
    }

    private func groupCommand() {
        guard let main = service(.main) else { return createMissingServices() }
        switch random.below(8) {
        case 0: write("remove \(main.id)") { if let service = $0.get(Service.self, main.id) { try $0.remove(service) } }
        case 1, 2: update(service(.sidecar))
        case 3:
            let image = pick([PretendImage.brief, .flaky]) ?? .brief
            change(service(.initTask), "\(image)") { $0.taskTemplate.containerSpec?.image = image.rawValue }
        default: stagedCommand(.main, replicas: 0...3)
        }
    }

    private func stagedCommand(_ name: WorkloadService, replicas: ClosedRange<UInt64>) {
        guard let service = service(name) else { return }
        if service.updateStatus?.awaitsPromotion == true, random.below(2) == 0 { return promoteCanaries() }
        switch random.below(5) {
        case 0: scale(name, within: replicas)
        case 1: apply(to: service, "roll back") { try $0.rollBack($1, at: $2) }
        default: update(service)
        }
    }

    func promoteCanaries() {
        for service in state.snapshot.all(Service.self) where service.updateStatus?.awaitsPromotion == true {
            apply(to: service, "promote") { try $0.promote($1, at: $2) }
        }
    }

    // MARK: After the faults

    /// The spec with which the service works. Canaries and blue-green get one more version, which goes through all stages.
    static func mended(_ service: Service) -> ServiceSpec {
        var spec = service.spec
        guard !spec.isJob else { return spec }
        let name = WorkloadService(service)
        spec.taskTemplate.containerSpec?.image = (name == .initTask ? PretendImage.brief : .steady).rawValue
        if name == .canary || name == .blueGreen {
            spec.taskTemplate.containerSpec?.env = ["STEP=last"]
            spec.mode = .replicated(3)
        }
        if [.database, .anonymous, .shopDatabase, .shopFiles].contains(name) {
            spec.taskTemplate.containerSpec?.env = ["STEP=last"]
            spec.mode = .replicated(1)
        }
        if let status = service.updateStatus, status.state.hasSuffix("paused"), status.awaitsPromotion != true {
            spec.force()
        }
        return spec
    }

    /// Checks that the schedules still work, and ends them, so that the cluster can come to rest.
    func endSchedules() throws {
        if kinds.contains(.autoscaling) {
            try wait(atMost: .seconds(120)) {
                let isEven = (leader?.clock.wall.seconds ?? 0) / 60 % 2 == 0
                let wanted = isEven ? WorkloadKind.scaleBounds.upperBound : WorkloadKind.scaleBounds.lowerBound
                return service(.scaled)?.spec.replicas == wanted ? nil : "the schedule does not set \(wanted) replicas"
            }
            change(service(.scaled), "no schedule") { $0.labels = nil }
        }
        for name in [WorkloadService.skippingJob, .replacingJob] where kinds.contains(.scheduledJobs) {
            try wait(atMost: ControlPlane.Limits.fullInterval) {
                let (now, handled) = (leader?.clock.wall ?? .zero, service(name)?.jobStatus?.dueUntil ?? .zero)
                return handled.seconds / 60 >= now.seconds / 60 ? nil : "\(name) has passed over its time"
            }
            change(service(name), "a last run") { spec in
                spec.labels?[Label.schedule.name] = "@yearly"
                spec.taskTemplate.containerSpec?.image = PretendImage.brief.rawValue
                spec.force()
            }
        }
        try run(for: .seconds(1))
    }
}

extension ServiceSpec {
    /// As `--force` does.
    fileprivate mutating func force() { taskTemplate.forceUpdate = (taskTemplate.forceUpdate ?? 0) + 1 }
}
