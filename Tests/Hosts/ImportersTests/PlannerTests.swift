import APIClient
import HTTP
import Model
import Platform
import TestSupport
import Testing

@testable import Importers

struct PlannerTests {
    private func plan(_ name: String, _ inventory: Inventory) throws -> Application {
        try #require(Planner.applications(in: inventory).first { $0.names.contains(name) })
    }

    private func isRefused(_ name: String, _ inventory: Inventory, _ words: String) throws -> Bool {
        try plan(name, inventory).obstacles.contains { $0.contains(words) }
    }

    @Test func serviceRefersToTheClustersObjectsAndKeepsItsPort() throws {
        let shop = try plan("shop", .sample())
        let spec = try #require(shop.services.first).spec
        #expect(shop.obstacles.isEmpty)
        #expect(spec.taskTemplate.networks == [.init(target: "shop_default", aliases: ["db"])])
        #expect(spec.taskTemplate.placement?.constraints == ["node.id==m2"])
        #expect(spec.endpointSpec?.ports?.first?.publishedPort == 30001)
        #expect(shop.networks.first?.request.options == [:])
        #expect(shop.networks.first?.request.ipam?.config?.first?.subnet == "10.0.1.0/24")
        #expect(shop.files.first?.source?.path == "/var/lib/docker/containers/c1/mounts/secrets/x1")
    }

    @Test func onlyTheVolumeOfTheCurrentTaskIsCopied() throws {
        let inventory = try Inventory.sample()
        #expect(
            try plan("shop", inventory).journal.volumes == [
                .init(host: "host2", name: "data", newName: "data", slots: ["shop_db.1"])
            ])
        #expect(try plan("unused", inventory).journal.volumes.map(\.name) == ["archive"])
    }

    @Test func newerTaskThatNeverStartedDoesNotChooseTheVolume() throws {
        let inventory = try Inventory.sample([
            "2026-01-01": "2026-02-01", "exited": "created", "\"Running\": true": "\"Running\": false",
        ])
        #expect(try plan("shop", inventory).journal.volumes.map(\.host) == ["host2"])
    }

    @Test func volumeWithDataInTheClusterIsNeverATarget() throws {
        var inventory = try Inventory.sample()
        inventory.hosts[1].occupiedVolumes = ["data", "archive"]
        #expect(try isRefused("shop", inventory, "volume data on host2 contains data"))
        #expect(!Planner.applications(in: inventory).contains { $0.name == "unused" })
    }

    @Test func externalVolumeIsCheckedAsTheStacksOwnButStaysExternal() throws {
        let shop = try plan("shop", .sample())
        let labels = { (spec: ServiceSpec?) in spec?.taskTemplate.containerSpec?.mounts?.first?.volumeOptions?.labels }
        #expect(labels(shop.deployment.services?.first) == [StackLabel.name: "shop"])
        #expect(labels(shop.services.first?.spec) == nil)
    }

    @Test func applicationsThatShareAVolumeSwitchTogether() throws {
        #expect(try plan("shop", .sample([Inventory.anonymous: "data"])).names == ["notes", "shop"])
    }

    @Test func secretWithoutARunningTaskMustBeCreatedByTheUser() throws {
        var inventory = try Inventory.sample(["\"Running\": true": "\"Running\": false"])
        #expect(try isRefused("shop", inventory, "clusterctl secret create password"))
        inventory.cluster.secrets = [try json(#"{"Spec": {"Name": "password"}}"#)]
        #expect(try plan("shop", inventory).obstacles.isEmpty)
    }

    @Test func collisionsOfSubnetsAndPortsAreNamed() throws {
        var inventory = try Inventory.sample()
        inventory.cluster.networks = [try json(#"{"Name": "own", "IPAM": {"Config": [{"Subnet": "10.0.0.0/16"}]}}"#)]
        inventory.cluster.services = [
            try json(#"{"Spec": {"Name": "web"}, "Endpoint": {"Ports": [{"Protocol": "tcp", "PublishedPort": 8081}]}}"#)
        ]
        let shop = try plan("shop", inventory)
        #expect(shop.notes.contains { $0.contains("10.0.1.0/24 collides with the cluster's network own") })
        #expect(shop.networks.first?.request.ipam?.config == nil)
        #expect(try isRefused("notes", inventory, "8081/tcp of notes collides with the cluster's service web"))
        #expect(try plan("notes", inventory).notes.contains { $0.contains("loses its fixed address 172.18.0.9") })
    }

    @Test func whatAStopWouldDeleteIsRefused() throws {
        var inventory = try Inventory.sample(["\"RestartPolicy\"": "\"AutoRemove\": true, \"RestartPolicy\""])
        inventory.taskHistory = 1
        #expect(try isRefused("notes", inventory, "--rm"))
        #expect(try isRefused("shop", inventory, "--task-history-limit"))
    }

    @Test func unknownSettingIsRefusedByName() throws {
        #expect(try isRefused("shop", .sample(["\"Isolation\": \"default\"": "\"Future\": 1"]), "Future"))
    }

    @Test func onlyTheChoiceThatTheSwitchMakesIsNoObstacle() throws {
        let shop = try plan("shop", .sample())
        let isStuck = { (task: String, advice: String) in
            shop.isStuck(ServicePlan.Step(.wait, task, reason: "waiting for volume data: \(advice)"))
        }
        #expect(!isStuck("shop_db.1", "Choose a node with 'clusterctl volume bind shop_db.1 NODE'"))
        #expect(isStuck("shop_db.2", "Choose a node with 'clusterctl volume bind shop_db.2 NODE'"))
        #expect(isStuck("shop_db.1", "the node is drained"))
        #expect(!shop.isStuck(ServicePlan.Step(.create, "shop_db.2")))
    }

    @Test func containerKeepsItsAnonymousVolumeAndItsHostName() throws {
        let request = try #require(try plan("notes", .sample()).containers.first).request
        #expect(request.strings("HostConfig.Binds") == [Inventory.anonymous + ":/notes"])
        #expect(request.string("Hostname") == "0123456789ab")
        #expect(request.strings("NetworkingConfig.EndpointsConfig.back.Aliases") == ["0123456789ab", "memo"])
    }

    @Test func linksOnANetworkAreKeptButNotTried() throws {
        let inventory = try Inventory.sample([
            "\"IPAMConfig\": {": #""Links": ["cache:kv"], "IPAMConfig": {"IPv6Address": "fd00::9", "#
        ])
        let notes = try plan("notes", inventory)
        let (request, links) = (
            try #require(notes.containers.first).request, "NetworkingConfig.EndpointsConfig.back.Links"
        )
        #expect(request.strings(links) == ["cache:kv"])
        #expect(ContainerRequest.trial(of: request).at(links) == nil)
        #expect(notes.notes.contains { $0.contains("loses its fixed address fd00::9") })
    }

    @Test(arguments: [
        ("/var/lib/docker/volumes/up/_data", true, false), ("/var/lib/docker//containers", false, true),
        ("/var/lib/docker-compose", false, false),
    ])
    func mountsOfDockersOwnFoldersAreRefusedOrNamed(path: String, refuses: Bool, notes: Bool) throws {
        let inventory = try Inventory.sample([
            "\"Mounts\": [{\"Type\": \"volume\", \"Source":
                #""Mounts": [{"Type": "bind", "Source": "\#(path)", "Target": "/d"}, {"Type": "volume", "Source"#,
            "\"RW\": true}": #""RW": true}, {"Type": "bind", "Source": "\#(path)", "Destination": "/d"}"#,
        ])
        for name in ["shop", "notes"] {
            #expect(try isRefused(name, inventory, "Mount the volume up by its name") == refuses)
            #expect(try plan(name, inventory).notes.contains { $0.contains("belongs to Docker") } == notes)
        }
    }

    @Test(arguments: ["shop", "notes"], [true, false])
    func importedApplicationThatRunsInDockerAgainIsNamed(name: String, runs: Bool) throws {
        var inventory = try Inventory.sample(["\"Running\": true": "\"Running\": \(runs)"])
        inventory.journals = [try plan(name, inventory).journal]
        inventory.journals[0].phase = .done
        #expect(try plan(name, inventory).notes.contains { $0.contains("runs twice") } == runs)
    }

    @Test func interruptedRunRemembersHowAContainerRan() throws {
        var stopped = try Inventory.sample(["always": "no", "\"Running\": true": "\"Running\": false"])
        stopped.journals = [try plan("notes", .sample()).journal]
        let container = try #require(try plan("notes", stopped).containers.first)
        #expect(container.state.isRunning)
        #expect(container.request.string("HostConfig.RestartPolicy.Name") == "always")
    }

    @Test(arguments: [Journal.Phase.copied, .started, .done, .leaving, .discarding, .copiedBack, .returning])
    func nothingIsCopiedAgainAfterTheLastCopy(phase: Journal.Phase) throws {
        var inventory = try Inventory.sample()
        inventory.journals = [try plan("shop", inventory).journal]
        inventory.journals[0].phase = phase
        inventory.hosts[1].occupiedVolumes = ["data"]
        let shop = try plan("shop", inventory)
        #expect(!shop.needsCopy)
        #expect(shop.obstacles.isEmpty == !phase.isOnTheWayBack)
    }

    @Test func stoppedServiceHasItsOriginalSpecAndPlan() throws {
        var inventory = try Inventory.sample()
        let (service, before) = (inventory.swarm.services[0], try plan("shop", inventory).services[0].spec)
        let stopped = service.setting("Spec", SwarmStop.stopped(service))
        #expect(SwarmStop.isStopped(stopped) && stopped.string("Spec.UpdateConfig.Order") == "stop-first")
        #expect(SwarmStop.stopped(stopped) == stopped["Spec"])
        #expect(SwarmStop.original(stopped) == service["Spec"])
        inventory.swarm.services = [stopped]
        #expect(try plan("shop", inventory).services[0].spec == before)
    }

    @Test func completedServiceDoesNotRunAgain() throws {
        let inventory = try Inventory.sample([
            #""running", "Status": {"State": "running"}"#: #""shutdown", "Status": {"State": "complete"}"#,
            "\"Placement\"": #""RestartPolicy": {"Condition": "none"}, "Placement""#,
        ])
        let shop = try plan("shop", inventory)
        #expect(shop.services[0].spec.isStopped && !shop.journal.services[0].isActive)
    }

    @Test func damagedAnswersNeverPlanTwoCopiesIntoOneVolume() async throws {
        let spice = ["null", "-1", "9223372036854775807", "[]", "{}", "\"\"", ":", "/", "container:"].map {
            Array($0.utf8)
        }
        try await Mutator([Array(Inventory.sampleText.utf8)], spice: spice, seed: 34).feed(atLeast: 1_000) { bytes, _ in
            guard let sample = try? HTTPJSON.decode(JSONValue.self, from: bytes) else { return false }
            let plans = Planner.applications(in: Inventory(sample: sample))
            let targets = plans.flatMap(\.journal.volumes).map { [$0.host, $0.newName] }
            #expect(Set(targets).count == targets.count)
            #expect(plans.allSatisfy { !$0.lines(sizes: [:]).isEmpty })
            return !plans.isEmpty
        }
    }
}
