import DockerAPI
import Foundation
import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Dispatcher
@testable import ManagerTestSupport
@testable import Planning

/// Every changed field of a service takes effect on the tasks that run already.
@Suite(.timeLimit(.minutes(10)), .besideOthers) struct ServiceFieldTests {
    // MARK: The task template

    /// A template that says something in every field, and more than one thing in every list.
    private static var full: TaskSpec {
        var container = ContainerSpec(image: "bb:1", command: ["sh", "-c"], args: ["a", "b"], env: ["A=1", "B=2"])
        container.labels = ["a": "1", "b": "2"]
        container.hostname = "web"
        container.dir = "/srv"
        container.user = "1000"
        container.groups = ["10", "11"]
        container.tty = true
        container.openStdin = true
        container.readOnly = true
        let mount: Mount = decoded(
            """
            {"Type": "tmpfs", "Source": "t", "Target": "/t", "ReadOnly": true,
             "TmpfsOptions": {"SizeBytes": 1048576, "Mode": 448}, "ImageOptions": {"Subpath": "i"},
             "BindOptions": {"Propagation": "rslave", "NonRecursive": true, "CreateMountpoint": true,
                             "ReadOnlyNonRecursive": true, "ReadOnlyForceRecursive": true},
             "VolumeOptions": {"NoCopy": true, "Labels": {"a": "1"}, "Subpath": "s",
                               "Seed": {"Image": "i:1", "File": "f", "Updates": true},
                               "DriverConfig": {"Name": "d", "Options": {"b": "2"}}}}
            """)
        container.mounts = [mount, mount]
        container.mounts?[1].target = "/u"
        container.stopSignal = "SIGINT"
        container.stopGracePeriod = 1_000_000_000
        container.healthcheck = HealthCheck(
            test: ["CMD", "true"], interval: 1, timeout: 2, startPeriod: 3, startInterval: 4, retries: 5)
        container.hosts = ["10.0.0.1 a", "10.0.0.2 b"]
        container.dnsConfig = DNSConfig(
            nameservers: ["10.0.0.1", "10.0.0.2"], search: ["a", "b"], options: ["x", "y"])
        let file = FileReference.File(name: "f", uid: "1", gid: "2", mode: 0o400)
        container.secrets = ["s1", "s2"].map { FileReference(secretID: $0, secretName: $0, file: file) }
        container.configs = ["c1", "c2"].map { FileReference(configID: $0, configName: $0, file: file) }
        container.initProcess = true
        container.sysctls = ["net.a": "1", "net.b": "2"]
        container.capabilityAdd = ["A", "B"]
        container.capabilityDrop = ["C", "D"]
        container.ulimits = [Ulimit(name: "nofile", soft: 1, hard: 2), Ulimit(name: "core", soft: 3, hard: 4)]
        container.outOfMemoryScore = 10
        container.privileges = decoded(
            """
            {"Seccomp": {"Mode": "custom", "Profile": "e30="}, "AppArmor": {"Mode": "disabled"}, "NoNewPrivileges": true,
             "SELinuxContext": {"Disable": true}}
            """)
        container.postStart = [ContainerHook(["a"]), ContainerHook(["b"])]
        container.preStop = [ContainerHook(["a"])]
        container.hostOptions = HostOptions()
        container.hostOptions?.deviceRules = ["c 1:3 r", "c 1:5 r"]
        let things = ["gpu", "ssd"].map { kind in
            var thing = GenericResource(kind, count: 2)
            thing.named = .init(kind: kind, value: "1")
            return thing
        }
        let resources = Resources(
            nanoCPUs: 1_000_000_000, memoryBytes: 64 << 20, pids: 10,
            genericResources: things)
        var spec = TaskSpec(
            containerSpec: container, resources: .init(limits: resources, reservations: resources),
            restartPolicy: RestartPolicy(condition: .onFailure, delay: 1, maxAttempts: 2, window: 3),
            placement: Placement(
                constraints: ["node.role==worker", "node.id!=x"],
                preferences: ["node.labels.a", "node.labels.b"].map { .init(spread: .init(descriptor: $0)) },
                maxReplicas: 5,
                platforms: [.init(architecture: "x86_64", os: "linux"), .init(architecture: "aarch64", os: "linux")]),
            networks: ["appnet", "other"].map { .init(target: $0, aliases: ["x", "y"], driverOpts: ["a": "1"]) })
        spec.forceUpdate = 1
        spec.logDriver = LogDriver(name: "json-file", options: ["a": "1", "b": "2"])
        spec.runtime = "container"
        spec.checks = try? TaskChecks(labels: [
            "martlet.ready": "http:80/ready", "martlet.leader": "cmd:leads", "martlet.leader.handover": "resign",
            "martlet.report": "report",
        ])
        return spec
    }

    private static func decoded<Value: Decodable>(_ text: String) -> Value {
        do { return try JSONDecoder().decode(Value.self, from: Data(text.utf8)) } catch {
            preconditionFailure("\(error)")
        }
    }

    /// Where the absent value and this one mean the same, and where no other is accepted.
    private static let withoutAlternative: Set<String> = ["Runtime", "Runtime cleared", "LogDriver.Name cleared"]

    private struct Variant {
        let path: String
        let spec: TaskSpec
    }

    /// The template with one thing changed: each value another, each value gone, each list and its first and last element too.
    private static func variants() throws -> [Variant] {
        let document = try JSONSerialization.jsonObject(with: try JSONEncoder().encode(full))
        var variants: [Variant] = []
        for (path, others) in changes(of: document) where !withoutAlternative.contains(path) {
            var found: TaskSpec?
            for other in others {
                // What is required cannot be cleared.
                guard let bytes = try? JSONSerialization.data(withJSONObject: other),
                    let spec = try? JSONDecoder().decode(TaskSpec.self, from: bytes), spec != full
                else { continue }
                found = spec
                break
            }
            if let found { variants.append(Variant(path: path, spec: found)) }
        }
        return variants
    }

    /// For each place the documents that differ there; the first that can be read counts.
    private static func changes(of value: Any) -> [(path: String, others: [Any])] {
        if let object = value as? [String: Any] {
            return object.keys.sorted().flatMap { key -> [(String, [Any])] in
                guard let child = object[key] else { return [] }
                var without = object
                without[key] = nil
                return [("\(key) cleared", [without])]
                    + changes(of: child).map { path, others in
                        (path.isEmpty ? key : "\(key).\(path)", others.map { object.merging([key: $0]) { $1 } })
                    }
            }
        }
        if let list = value as? [Any], let first = list.first, let last = list.last {
            let edges = changes(of: first).map { path, others in
                ("first.\(path)", others.map { [$0] + Array(list.dropFirst()) })
            }
            // Elements are compared alike: one change says that the last is looked at.
            let ends = changes(of: last).prefix(1).map { path, others in
                ("last.\(path)", others.map { Array(list.dropLast()) + [$0] })
            }
            return [("without first", [Array(list.dropFirst())]), ("without last", [Array(list.dropLast())])] + edges
                + ends
        }
        if let text = value as? String {
            return [("", [text + "1", "none", "bind", "amd64"])]
        }
        guard let number = value as? NSNumber else { return [] }
        // A truth value is a number too, and reads as nothing else.
        return [("", [NSNumber(value: number.int64Value + 1), NSNumber(value: !number.boolValue)])]
    }

    /// Fails when a field is added and not named in `full`.
    @Test func noFieldIsLeftOut() {
        func check(_ value: Any, _ path: String) {
            // These are compared as a whole.
            if value is HostOptions || value is ContainerHook { return }
            let mirror = Mirror(reflecting: value)
            if mirror.displayStyle == .optional {
                guard let (_, inner) = mirror.children.first else {
                    // A file is either a secret or a config.
                    let isOther = path.contains("secrets.") || path.contains("configs.")
                    // No service has one.
                    if path.hasSuffix(".attachment") { return }
                    if !isOther { Issue.record("\(path) is not set") }
                    return
                }
                return check(inner, path)
            }
            for child in mirror.children { check(child.value, path + "." + (child.label ?? "")) }
        }
        check(Self.full, "TaskSpec")
    }

    @Test func everyDifferenceIsNoticed() throws {
        let variants = try Self.variants()
        #expect(variants.count > 150)
        for variant in variants {
            #expect(!Self.full.means(variant.spec) && !variant.spec.means(Self.full), "\(variant.path)")
        }
    }

    /// Through the rules of the API and all planners.
    @Test(.timeLimit(.minutes(15))) func everyDifferenceReachesTheTasksThatRun() async throws {
        var plain = Self.full
        // What only a real node or the API can check.
        plain.containerSpec?.healthcheck = nil
        plain.placement = nil
        plain.networks = [.init(target: "appnet", aliases: ["x"])]
        plain.restartPolicy = nil
        // The API derives them from the service's labels.
        plain.checks = nil
        plain.resources?.reservations?.genericResources = nil
        var world = try World(seed: 3, nodes: 1)
        let (now, first) = (world.now, plain)
        try world.commit {
            try $0.put(Service(id: "web", createdAt: now, spec: ServiceSpec(name: "web", taskTemplate: first)))
        }
        try world.untilUpdated("web")
        for variant in try Self.variants() {
            await Task.yield()
            var next = variant.spec
            next.containerSpec?.healthcheck = nil
            next.placement = nil
            next.networks = plain.networks
            next.restartPolicy = nil
            next.checks = nil
            next.resources?.reservations?.genericResources = nil
            guard !next.means(plain) else { continue }
            for spec in [next, plain] {
                try world.updateService("web") { $0.taskTemplate = spec }
                try world.untilUpdated("web")
                let running = world.running("web")
                #expect(running.count == 1 && running.allSatisfy { $0.spec.means(spec) }, "\(variant.path)")
            }
        }
    }

    // MARK: Ports and networks

    /// What a client meets on a node: published ports that lead to a running task.
    private func published(_ world: World) -> [String] {
        let state = AssignmentPlan(world.snapshot).assignment(of: "node1").networks.state
        let ready = state.networks.first(where: \.isIngress)?.endpoints.filter(\.isReady) ?? []
        return state.publishedPorts.filter { port in
            port.hostTaskID != nil || ready.contains { $0.serviceID == port.serviceID }
        }.map { "\($0.port)->\($0.targetPort)\($0.hostTaskID == nil ? "" : " host")" }.sorted()
    }

    @Test func portsTakeEffectOnRunningTasks() throws {
        var world = try World(seed: 3, nodes: 2)
        let now = world.now
        let spec = ServiceSpec(
            name: "web", taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "bb:1")), mode: .replicated(2))
        try world.commit { try $0.put(Service(id: "web", createdAt: now, spec: spec)) }
        try world.untilUpdated("web")
        #expect(published(world) == [])
        let port = { (published: UInt32, target: UInt32, mode: PortConfig.PublishMode) in
            PortConfig(targetPort: target, publishedPort: published, publishMode: mode)
        }
        let steps: [([PortConfig]?, [String])] = [
            ([port(8080, 80, .ingress)], ["8080->80"]),
            ([port(8080, 80, .ingress), port(8443, 443, .ingress)], ["8080->80", "8443->443"]),
            ([port(9090, 80, .ingress), port(8443, 443, .ingress)], ["8443->443", "9090->80"]),
            ([port(9090, 80, .ingress), port(8443, 444, .ingress)], ["8443->444", "9090->80"]),
            ([port(9090, 80, .host), port(8443, 444, .ingress)], ["8443->444", "9090->80 host"]),
            ([port(8443, 444, .ingress)], ["8443->444"]), (nil, []), ([port(7070, 70, .host)], ["7070->70 host"]),
            ([], []),
        ]
        for (ports, expected) in steps {
            try world.updateService("web") { $0.endpointSpec = EndpointSpec(ports: ports) }
            try world.untilUpdated("web")
            #expect(published(world) == expected)
            #expect(world.running("web").count == 2)
        }
    }

    @Test func endpointModeTakesEffect() throws {
        var world = try World(seed: 3, nodes: 1)
        let now = world.now
        let template = TaskSpec(containerSpec: ContainerSpec(image: "bb:1"), networks: [.init(target: "appnet")])
        try world.commit {
            try $0.put(Service(id: "web", createdAt: now, spec: ServiceSpec(name: "web", taskTemplate: template)))
        }
        for mode in [EndpointSpec.Mode.vip, .dnsrr, .vip] {
            try world.updateService("web") { $0.endpointSpec = EndpointSpec(mode: mode) }
            try world.untilUpdated("web")
            let state = AssignmentPlan(world.snapshot).assignment(of: "node1").networks.state
            let service = state.networks.first { $0.id == "appnet" }?.services.first
            #expect(service != nil && (service?.address != nil) == (mode == .vip))
        }
    }
}

extension World {
    /// Rounds and steps until a service's update is complete, or there is none and its tasks run.
    fileprivate mutating func untilUpdated(_ id: String) throws {
        for _ in 0..<200 {
            try reconcile()
            try stepAgents()
            guard let service = snapshot.get(Service.self, id), service.updateStatus?.state != "updating" else {
                continue
            }
            let isUpToDate = running(id).allSatisfy { task in
                !TaskFactory.isDirty(task, in: service, snapshot)
            }
            if isUpToDate, running(id).count == Int(service.spec.replicas ?? 1) { return }
        }
        Issue.record("\(id) does not settle: \(snapshot.get(Service.self, id)?.updateStatus?.state ?? "no update")")
    }
}
