import DockerAPI
import Model
import Raft

@testable import Balancing
@testable import Planning

/// What a simulated cluster runs besides the replicated and global services that all of them have.
enum WorkloadKind: CaseIterable {
    case jobs, scheduledJobs, group, canaries, blueGreen, priorities, autoscaling, volumes, backups, leader

    /// About half of the kinds: one that is always present hides what others show. An odd seed and the next one have all of them
    /// together.
    static func kinds(of seed: UInt64) -> [WorkloadKind] {
        var random = SeededGenerator(seed: (seed &+ 1) / 2)
        return allCases.filter { _ in random.below(2) == seed % 2 }
    }

    /// What each run with this kind must have seen. Otherwise its checks had nothing to look at.
    var milestones: [Milestone] {
        switch self {
        case .jobs: [.replicatedRunCompleted, .globalRunCompleted]
        case .scheduledJobs: [.scheduledRunBegan, .scheduledRunSkipped, .scheduledRunReplaced]
        case .group: [.initTaskCompleted, .sidecarStarted]
        case .canaries: [.canariesPromoted]
        case .blueGreen: [.requestsMoved]
        case .priorities: [.taskDisplaced]
        case .autoscaling: [.scaledBySchedule]
        case .volumes: [.taskReturnedToVolume]
        case .backups: [.volumeMoved, .backupComplete, .restoredInPlace, .drillPassed]
        case .leader: [.leaderChosen, .leaderHandedOver]
        }
    }

    /// Its services, in the order in which they are created.
    func services(_ random: inout SeededGenerator) -> [ServiceSpec] {
        switch self {
        case .jobs:
            return [
                Self.spec(.job, .flaky, .replicatedJob(total: 4, atOnce: 1 + random.below(3))),
                Self.spec(.globalJob, .flaky, .globalJob),
            ]
        case .scheduledJobs:
            return [(WorkloadService.skippingJob, "skip"), (.replacingJob, "replace")].map { name, overlap in
                Self.spec(
                    name, .lengthy, random.below(4) == 0 ? .globalJob : .replicatedJob(total: 2, atOnce: 1),
                    [Label.schedule.name: "* * * * *", Label.scheduleOverlap.name: overlap])
            }
        case .group:
            let main = WorkloadService.main.rawValue
            let isOnce = random.below(2) == 0
            let strategies: [[String: String]] = [[:], [:], [Label.canary.name: "1"], Self.blueGreenLabels]
            let strategy = strategies[Int(random.below(4))]
            // Members first, so that no main task starts without them.
            return [
                Self.spec(.initTask, .brief, nil, [Label.initOf.name: main, Label.initOnce.name: "\(isOnce)"]),
                Self.spec(.sidecar, .steady, nil, [Label.group.name: main]),
                Self.spec(.main, .steady, random.below(4) == 0 ? .global : .replicated(2), strategy),
            ]
        case .canaries:
            return [Self.spec(.canary, .steady, .replicated(3), [Label.canary.name: "\(1 + random.below(2))"])]
        case .blueGreen: return [Self.spec(.blueGreen, .steady, .replicated(2), Self.blueGreenLabels)]
        case .leader:
            var spec = Self.spec(.elected, .steady, .replicated(3), LeaderWatch.labels)
            spec.taskTemplate.networks = [NetworkAttachmentConfig(target: "app")]
            return [spec]
        case .priorities:
            return [(WorkloadService.low, "20", UInt64(8)), (.high, "80", 0)].map { name, priority, replicas in
                var spec = Self.spec(name, .steady, .replicated(replicas), [Label.priority.name: priority])
                spec.taskTemplate.resources = ResourceRequirements(reservations: Resources(memoryBytes: 3 << 30))
                return spec
            }
        case .autoscaling:
            let labels = [
                Label.scaleMin.name: "\(Self.scaleBounds.lowerBound)",
                Label.scaleMax.name: "\(Self.scaleBounds.upperBound)",
                Label.scaleSchedule.name: "*/2 * * * * = 6; 1-59/2 * * * * = 0",
            ]
            return [Self.spec(.scaled, .steady, .replicated(2), labels)]
        case .volumes:
            return [(WorkloadService.database, "data", UInt64(1)), (.shards, "shard-{{.Task.Slot}}", 2)].map {
                name, volume, replicas in
                var spec = Self.spec(
                    name, .steady, .replicated(replicas), random.below(3) == 0 ? Self.blueGreenLabels : [:])
                spec.taskTemplate.containerSpec?.mounts = [Mount(type: .volume, source: volume, target: "/data")]
                return spec
            } + [Self.spec(.anonymous, .steady, .replicated(1), [StackLabel.name: "stack"])]
        case .backups:
            let commands = [Label.backupCommand.name: "dump", Label.backupCheck.name: "query"]
            // With data on every node, no backup is ok while a node is away.
            let collector = Self.spec(.collector, .global, mounting: ["/spool": "/srv/spool"], [:])
            return (random.below(2) == 0 ? [collector] : []) + [
                Self.spec(.shopDatabase, mounting: ["/data": Self.shopVolume, "/logs": "/srv/shop/logs"], commands),
                Self.spec(
                    .shopFiles, mounting: ["/files": "/srv/shop/files", "/cache": "/srv/shop/cache"],
                    [Label.backupExclude.name: "/cache"]),
                Self.spec(.shopCache, mounting: ["/data": "shop_cache"], [Label.backup.name: "false"]),
            ]
        }
    }

    static let shopVolume = "shop_data"

    /// Whether the labels above keep a path in the containers of a service out of backups.
    static func excludes(_ target: String, of service: String) -> Bool {
        target == "/cache" || service == WorkloadService.shopCache.rawValue
    }

    /// The schedule asks for more than that in even minutes, and for fewer in odd ones.
    static let scaleBounds: ClosedRange<UInt64> = 1...4
    /// Tasks of the services with priorities that a node has memory for.
    static let reservingTasksPerNode = 2

    private static let blueGreenLabels = [Label.updateStrategy.name: "blue-green", Label.updateKeep.name: "10s"]

    /// A service of a stack. Its health check spares a drill the 30 s of probation.
    ///
    /// - Parameter sources: the volume or folder for each path in the container.
    private static func spec(
        _ name: WorkloadService, _ mode: ServiceMode = .replicated(1), mounting sources: KeyValuePairs<String, String>,
        _ labels: [String: String]
    ) -> ServiceSpec {
        var spec = spec(name, .steady, mode, labels)
        spec.labels?[StackLabel.name] = name.stack
        spec.taskTemplate.containerSpec?.healthcheck = HealthCheck(test: ["CMD", "true"])
        spec.taskTemplate.containerSpec?.mounts = sources.map {
            Mount(type: NodeVolume.isFolder($0.value) ? .bind : .volume, source: $0.value, target: $0.key)
        }
        return spec
    }

    private static func spec(
        _ name: WorkloadService, _ image: PretendImage, _ mode: ServiceMode?, _ labels: [String: String] = [:]
    ) -> ServiceSpec {
        ServiceSpec(
            name: name.rawValue, labels: labels,
            taskTemplate: TaskSpec(
                containerSpec: ContainerSpec(image: image.rawValue),
                restartPolicy: RestartPolicy(condition: .any, delay: 1_000_000_000)), mode: mode)
    }
}

/// The names of the services that the kinds of workload consist of.
enum WorkloadService: String {
    case job, globalJob, skippingJob, replacingJob, main, sidecar, initTask, canary, blueGreen, low, high, scaled
    case database, shards
    /// It has a readiness check, a leader check and a handover command.
    case elected
    /// The service of a stack whose image declares a volume.
    case anonymous
    case shopDatabase = "shop_db"
    case shopFiles = "shop_files"
    case shopCache = "shop_cache"
    /// A global service with a folder on each node.
    case collector = "logs_collector"

    /// The stack that its name begins with.
    var stack: String { String(rawValue.prefix { $0 != "_" }) }

    /// Nil for an ordinary service.
    init?(_ service: Service) { self.init(rawValue: service.name ?? "") }
}

/// Something that has happened in a simulated cluster and was checked.
enum Milestone: CaseIterable {
    case replicatedRunCompleted, globalRunCompleted, requestedRunCompleted
    case scheduledRunBegan, scheduledRunSkipped, scheduledRunReplaced
    case initTaskCompleted, sidecarStarted
    case leaderChosen, leaderHandedOver
    case canariesPromoted, requestsMoved, taskDisplaced, scaledBySchedule, taskReturnedToVolume
    case volumeMoved, backupComplete, backupIncomplete, restoredInPlace, restoredElsewhere, drillPassed
}
