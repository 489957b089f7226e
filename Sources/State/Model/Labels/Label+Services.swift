import DockerAPI

/// The labels that users set on services.
extension Label {
    package static let priority: Label = .init(
        "martlet.priority", .number("0 to 100", 0...100), [.claims], .dropped,
        "the [priority](../guides/placement.md#priorities), 0 to 100. Default: 50")
    package static let placeWith: Label = .init(
        "martlet.placement.with", .services, [.namesObject], .only([.preview]),
        "affinity: `db,cache` requires nodes that run these services. `db:preferred` accepts other nodes too")
    package static let placeApart: Label = .init(
        "martlet.placement.apart", .services, [.namesObject], .only([.preview]),
        "anti-affinity, in the same form. The service's own name allows one task per node")
    package static let rebalance: Label = .init(
        "martlet.placement.rebalance", .flag, [], .only([.preview]),
        "`false` exempts it from rebalancing and [automatic moves](../guides/nodes.md#automatic-moves), but not from drains"
    )
    package static let lostNode: Label = .init(
        "martlet.placement.lost-node", .oneOf(["replace", "wait"]), [], .only([.preview, .command]),
        "`wait`: a task is not replaced until its lost node returns or is removed. `replace`: it is replaced, **without its [local data](volumes.md#services)**. By default, only tasks with local data wait"
    )

    package static let canary: Label = .init(
        "martlet.update.canary", .number("a number of tasks, such as 1", 0...Int(ServiceMode.replicaLimit)), [],
        .only([.preview]), "the number of [canaries](../guides/updates.md#canaries)")
    package static let updateStrategy: Label = .init(
        "martlet.update.strategy", .oneOf(["rolling", "blue-green"]), [], .only([.preview]),
        "`rolling` (default) or [`blue-green`](../guides/updates.md#blue-green)")
    package static let updateKeep: Label = .init(
        "martlet.update.keep", .duration("a duration of at most 7d, such as 10m") { $0 <= longestKeep }, [],
        .only([.preview]), "how long old tasks stay after a blue-green update: `0` to `7d`. Default: `10m`")
    package static let updateCheck: Label = .init(
        "martlet.update.check", .matching("a path such as /health, or off") { $0 == "off" || isPath($0, bytes: 1_000) },
        [], .only([.preview]),
        "the path at which a new task [must respond](routes.md#when-a-task-has-started), or `off`")
    package static let maxErrors: Label = .init(
        "martlet.update.max-errors", .parsed, [], .only([.preview]),
        "the [error rate](routes.md#updates-lose-no-requests), such as `5%`, above which an update is rolled back")
    package static let replicatedData: Label = .init(
        "martlet.data.replicated", .parsed, [], .only([.preview, .drill, .secondStack]),
        "`true`: its [database servers](volumes.md#several-servers-under-one-name) replicate, so more replicas need no confirmation and raise no alert"
    )
    package static let shareVolumes: Label = .init(
        "martlet.update.share-volumes", .flag, [], .only([.preview]),
        "`true`: two tasks may use the [volume](volumes.md#services) of a single replica during an update, and so may [another service](volumes.md#one-database-one-server) with the same program"
    )

    package static let group: Label = .init(
        "martlet.group", .services, [.namesObject], .only([.preview, .drill, .secondStack]),
        "the main service, of which this one is a [sidecar](../guides/groups.md)")
    package static let initOf: Label = .init(
        "martlet.init", .services, [.namesObject], .only([.preview, .drill, .secondStack]),
        "the main service, before whose tasks this one runs")
    package static let initOrder: Label = .init(
        "martlet.init.order", .matching("a number") { Int($0) != nil }, [], .only([.preview, .drill, .secondStack]),
        "a number. The lowest runs first")
    package static let initOnce: Label = .init(
        "martlet.init.once", .flag, [], .only([.preview, .drill, .secondStack]),
        "`true`: once per version of the main service")

    package static let route: Label = .init("martlet.route", .parsed, [.claims], .only([.preview]), "a list of routes")
    package static let routeOptions: Label = .init(
        "martlet.route.*", .parsed, [.claims], .only([.preview]), "their options")
    package static let namedRoutes: Label = .init(
        "martlet.routes.*", .parsed, [.claims], .only([.preview]), "further lists and options")
    package static let traefik: Label = .init("traefik.*", .parsed, [.claims], .dropped, "Traefik's labels")
    package static let traefikRedirect: Label = .init(
        "martlet.traefik.redirect", .parsed, [], .only([.preview]),
        "`true` or `false`: whether HTTP is redirected to HTTPS")
    package static let traefikEntryPoints: Label = .init(
        "martlet.traefik.entrypoint.*", .parsed, [.claims], .dropped, "the port of an entry point, or `off`")

    package static let ready: Label = .init(
        "martlet.ready", .parsed, [.runsCommand], .only([.preview, .secondStack]), "the readiness check")
    package static let readyOptions: Label = .init(
        "martlet.ready.*", .parsed, [.runsCommand], .only([.preview, .secondStack]),
        "`interval`, `timeout` and `retries`")
    package static let leader: Label = .init(
        "martlet.leader", .parsed, [.runsCommand], .only([.preview, .secondStack]), "the leader check")
    package static let leaderOptions: Label = .init(
        "martlet.leader.*", .parsed, [.runsCommand], .only([.preview, .secondStack]),
        "`interval`, `timeout`, `retries` and `handover.timeout`")
    package static let handover: Label = .init(
        "martlet.leader.handover", .parsed, [.runsCommand], .only([.preview, .secondStack]), "the switchover command")
    package static let report: Label = .init(
        "martlet.report", .parsed, [.runsCommand], .only([.preview]), "the report command")
    package static let reportOptions: Label = .init(
        "martlet.report.*", .parsed, [.runsCommand], .only([.preview]), "`interval` and `timeout`")

    package static let schedule: Label = .init("martlet.schedule", .parsed, [], .only([.preview]), "a cron expression")
    package static let scheduleTimeZone: Label = .init(
        "martlet.schedule.timezone", .parsed, [], .only([.preview]), "default: UTC")
    package static let scheduleOverlap: Label = .init(
        "martlet.schedule.overlap", .parsed, [], .only([.preview]),
        "if the previous run is still active: `skip` the new one (default), or `replace` the previous one")
    package static let scheduleDeadline: Label = .init(
        "martlet.schedule.deadline", .parsed, [], .only([.preview]), "how late a run may start. Default: no limit")
    package static let jobParameters: Label = .init(
        "martlet.job.parameters", .parsed, [.runsCommand], .only([.preview]),
        "the variables of a run: `DATE,SIZE?`, where `?` marks an optional one. The job waits for `job run`")
    package static let jobTimeout: Label = .init(
        "martlet.job.timeout", .duration("a duration of at least 1s, such as 30m") { $0 >= .seconds(1) }, [],
        .only([.preview]), "the time limit of a run")

    package static let scaleMin: Label = .init("martlet.scale.min", .parsed, [.claims], .dropped, "the fewest replicas")
    package static let scaleMax: Label = .init("martlet.scale.max", .parsed, [.claims], .dropped, "the most replicas")
    package static let scaleCPU: Label = .init(
        "martlet.scale.cpu", .parsed, [.claims], .dropped, "the target, such as `70%`")
    package static let scaleMemory: Label = .init(
        "martlet.scale.memory", .parsed, [.claims], .dropped, "the target, such as `70%`")
    package static let scaleMetric: Label = .init(
        "martlet.scale.metric", .parsed, [.runsCommand], .dropped, "a Prometheus metric of each container")
    package static let scaleMetricTarget: Label = .init(
        "martlet.scale.metric.target", .parsed, [.claims], .dropped, "its target value per task")
    package static let scaleRequests: Label = .init(
        "martlet.scale.requests", .parsed, [.claims], .dropped, "requests per second and task")
    package static let scaleSchedule: Label = .init(
        "martlet.scale.schedule", .parsed, [.claims], .dropped, "replicas by time")
    package static let scaleTimeZone: Label = .init(
        "martlet.scale.schedule.timezone", .parsed, [.claims], .dropped, "default: UTC")
    package static let scaleCooldown: Label = .init(
        "martlet.scale.cooldown", .parsed, [.claims], .dropped, "the delay before scaling down")
    package static let sleep: Label = .init(
        "martlet.sleep",
        .matching("off or \(ServiceSleep.timeRange)") { $0 == ServiceSleep.off || ServiceSleep.time($0) != nil }, [],
        .only([.preview]), "the time without requests after which the stack sleeps, or `off`")

    package static let imageUpdate: Label = .init(
        "martlet.image.update", .parsed, [.runsCommand], .dropped, "`digest`, `patch` or `minor`")
    package static let imageWindow: Label = .init(
        "martlet.image.window", .parsed, [], .only([.preview]), "when an update may begin, as a cron expression")
    package static let imageTimeZone: Label = .init(
        "martlet.image.timezone", .parsed, [], .only([.preview]), "the window's time zone")
    package static let imageRollback: Label = .init(
        "martlet.image.rollback", .parsed, [.runsCommand], .dropped,
        "`images`, or `data` to roll the data back too after a failure")
    package static let imageGroup: Label = .init(
        "martlet.image.group", .parsed, [.runsCommand], .dropped,
        "services of a stack with the same value and the same version are updated together")

    package static let backup: Label = .init(
        "martlet.backup", .flag, [], .only([.preview]),
        "`true` or `false`. A volume's label takes precedence over those of its services")
    package static let backupCommand: Label = .init(
        "martlet.backup.command", .parsed, [.runsCommand], .only([.preview]),
        "a shell command that runs in the container before the files are read")
    package static let backupTimeout: Label = .init(
        "martlet.backup.timeout", .parsed, [.claims], .dropped, "how long that command may run")
    package static let backupPause: Label = .init(
        "martlet.backup.pause", .flag, [], .only([.preview]), "`false` reads the files while the tasks run")
    package static let backupExclude: Label = .init(
        "martlet.backup.exclude", .parsed, [], .only([.preview]),
        "the container paths of mounts that are not saved, separated by commas")
    package static let backupArchived: Label = .init(
        "martlet.backup.archived", .parsed, [.claims], .refused,
        "the container paths of mounts that the service [archives itself](../guides/reports.md), separated by commas")
    package static let backupLoad: Label = .init(
        "martlet.backup.load", .parsed, [.runsCommand], .only([.preview, .drill, .secondStack]),
        "a shell command that loads the [dump](backups.md#dumps) in the first container after a restore")
    package static let backupCheck: Label = .init(
        "martlet.backup.check", .parsed, [.runsCommand], .only([.preview, .drill]),
        "a shell command that must succeed in a [restore test](../guides/drills.md#what-must-succeed)")

    package static let discovery: Label = .init(
        "martlet.discovery", .flag, [.runsCommand], .kept, "`true` gives the tasks the Consul API")
    package static let readKeys: Label = .init(
        "martlet.discovery.keys.read", .parsed, [.runsCommand, .namesObject], .only([.command]),
        "further keys to read, separated by commas. A final `*` stands for any text")
    package static let writeKeys: Label = .init(
        "martlet.discovery.keys.write", .parsed, [.runsCommand, .namesObject], .only([.command]),
        "further keys to write")
    package static let readServices: Label = .init(
        "martlet.discovery.services.read", .parsed, [.runsCommand, .namesObject], .only([.command]),
        "further services to read")
    package static let writeServices: Label = .init(
        "martlet.discovery.services.write", .parsed, [.runsCommand, .namesObject], .only([.command]),
        "further services to write")
    package static let maxKeys: Label = .init(
        "martlet.discovery.max-keys", .limit(.keys), [.claims], .only([.drill, .secondStack, .command]),
        "the limit for the stack's keys")
    package static let maxKeyBytes: Label = .init(
        "martlet.discovery.max-size", .limit(.size), [.claims], .only([.drill, .secondStack, .command]),
        "the limit for the bytes of all keys and values")
    package static let maxSessions: Label = .init(
        "martlet.discovery.max-sessions", .limit(.sessions), [.claims], .only([.drill, .secondStack, .command]),
        "the limit for sessions")
    package static let maxRequests: Label = .init(
        "martlet.discovery.max-requests", .limit(.requests), [.claims], .only([.drill, .secondStack, .command]),
        "the limit for requests per second on each node")
    package static let excludeKeys: Label = .init(
        "martlet.backup.exclude-keys", .parsed, [], .only([.preview, .drill, .secondStack]),
        "prefixes below the stack's own, separated by commas, that no restore or copy takes")
    package static let catalog: Label = .init(
        "SERVICE_*", .parsed, [.claims], .only([.command]), "names in the catalog")

    package static let allowFrom: Label = .init(
        "martlet.allow.from", .parsed, [.namesObject], .kept, "who may connect to it")
    package static let allowTo: Label = .init(
        "martlet.allow.to", .parsed, [.namesObject], .kept, "what it may connect to")
    package static let allowMode: Label = .init("martlet.allow.mode", .parsed, [], .kept, "`enforce` or `record`")
    package static let denyStack: Label = .init(
        "martlet.deny.stack", .parsed, [.namesObject], .kept, "`incoming`, `outgoing`, `all`, `record` or `none`")
    package static let userNamespace: Label = .init(
        Isolation.userNamespaceLabel, .oneOf(["auto", "host"]), [.reachesNode], .kept, "`auto` or `host`")
    package static let runtime: Label = .init(
        Isolation.runtimeLabel, .matching("a runtime, such as runsc") { !$0.isEmpty }, [.reachesNode], .kept,
        "a runtime, such as `runsc`")
    package static let identity: Label = .init(
        "martlet.identity",
        .matching("one audience without spaces or commas, such as vault or sts.amazonaws.com") {
            TaskIdentity.isAudience($0)
        }, [.runsCommand], .only([.preview, .command]), "the audience of the tasks' tokens")

    package static let localPorts: Label = .init(
        "martlet.ports.local", .parsed, [.claims], .dropped, "ports published only on 127.0.0.1: `5432,9000/udp`")
    package static let portAddresses: Label = .init(
        "martlet.ports.addresses", .parsed, [.claims], .dropped,
        "ports published only on [some addresses](../guides/services.md#published-ports): `10.0.0.5:5432,100.64.0.0/10:9000/udp`"
    )
    package static let spreadPorts: Label = .init(
        "martlet.ports.spread", .flag, [], .only([.preview]),
        "`true` [balances connections](networks.md#spreading-connections) over all replicas, instead of preferring local ones"
    )
    package static let actions: Label = .init(
        "martlet.action.*", .parsed, [.runsCommand], .dropped,
        "[actions](app-actions.md#write-actions) for `clusterctl app`")
    package static let alerts: Label = .init(
        "martlet.alert.*", .parsed, [], .only([.preview]), "[alert thresholds](alerts.md#thresholds), also on nodes")
    package static let metricsPort: Label = .init(
        "martlet.metrics.port", .matching("a port such as 9100") { UInt16($0) ?? 0 > 0 }, [.runsCommand], .dropped,
        "the port for [Prometheus](metrics.md#targets-for-prometheus)")
    package static let metricsPath: Label = .init(
        "martlet.metrics.path",
        .matching("a path without a query, such as /metrics") { isPath($0, bytes: 500, without: "?#") }, [.runsCommand],
        .dropped, "the path on that port")
    package static let csiPlugin: Label = .init(
        "martlet.csi.plugin", .parsed, [.reachesNode, .claims], .refused,
        "the name of a [CSI plugin](../guides/csi.md#run-a-plugin), which volumes give as their driver")
    package static let csiType: Label = .init(
        "martlet.csi.type", .oneOf(["node", "controller", "monolith"]), [.reachesNode, .claims], .refused,
        "`node` or `controller` for a service that runs only that part, or `monolith`")
    package static let stopped: Label = .init(
        "martlet.stopped", .parsed, [], .only([.preview]), "`true`: the service has no tasks. Set by `stack stop`")
    package static let command: Label = .init(
        "martlet.command", .parsed, [.namesObject], .dropped, "marks a temporary service. Set by `stack run`")
    package static let commandService: Label = .init(
        "martlet.command.service", .parsed, [.namesObject], .dropped,
        "the service whose network policies apply to that command")
}
