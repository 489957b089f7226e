import DockerAPI
import HTTP
import Model
import Platform
import Store
import Testing

@testable import ManagerTestSupport

@Suite(.timeLimit(.minutes(15))) struct ServiceRoutesTests {
    @Test func aServiceFromItsCreationToItsEnd() async throws {
        try await TestAPI.run { api in
            let id = try await api.create("web", more: #","Mode":{"Replicated":{"Replicas":2}}"#)
            for reference in [id, "web", "WEB", String(id.prefix(8))] {
                #expect(try await api.get("/v1.44/services/\(reference)").member("ID") == id)
            }
            let update = TestAPI.service("web", container: #","Env":["A=1"]"#)
            let updated = try await api.call(
                .post, "/services/web/update", query: api.version(ofService: id), update)
            #expect(updated.status == 200, "\(updated.text)")
            var service = try #require(api.cluster.snapshot.get(Service.self, id))
            #expect(service.spec.taskTemplate.containerSpec?.env == ["A=1"])
            #expect(service.previousSpec?.mode?.replicated?.replicas == 2)
            #expect(service.specVersion.index > 0)
            let back = try await api.call(
                .post, "/services/web/update", query: api.version(ofService: id) + [("rollback", "previous")])
            #expect(back.status == 200, "\(back.text)")
            service = try #require(api.cluster.snapshot.get(Service.self, id))
            #expect(service.spec.taskTemplate.containerSpec?.env == nil)
            #expect(service.updateStatus?.state == "rollback_started")
            #expect(try await api.call(.delete, "/services/web").status == 200)
            #expect(try await api.get("/services/web").status == 404)
            #expect(try await api.call(.delete, "/services/web").status == 404)
        }
    }

    /// A volume for each task, as Docker's manual has it.
    @Test(arguments: [("data-{{.Task.Slot}}", 201), ("{{.Service.Name}}", 201), ("a/{{.Task.Slot}}", 400)])
    func namesOfVolumesMayHavePlaceholders(source: String, status: Int) async throws {
        try await TestAPI.run { api in
            let mounts = #","Mounts":[{"Type":"volume","Source":"\#(source)","Target":"/d"}]"#
            let answer = try await api.call(.post, "/services/create", TestAPI.service("web", container: mounts))
            #expect(answer.status == status, "\(answer.text)")
        }
    }

    /// For nodes that must pull the image themselves.
    @Test func theLoginOfWhoDeploysIsKeptAndNeverShown() async throws {
        try await TestAPI.run { api in
            let login = RegistryCredentials(username: "ann", password: "secret")
            func deploy(_ name: String) async throws -> String {
                let request = HTTPRequest(
                    .post, "/services/create", headers: ["X-Registry-Auth": login.headerValue],
                    body: HTTPBody(TestAPI.service(name)))
                return try await api.client.send(request).decode([String: String?].self)["ID"].flatMap(\.self) ?? ""
            }
            let id = try await deploy("web")
            #expect(api.cluster.snapshot.get(ServiceLogin.self, id)?.credentials.bytes == Array(login.headerValue.utf8))
            #expect(try await !api.get("/services/web").text.contains(login.headerValue))
            #expect(try await api.call(.delete, "/services/web").status == 200)
            #expect(api.cluster.snapshot.all(ServiceLogin.self).isEmpty)
        }
    }

    /// scenarios.md, Updates and rollbacks, 8, and Jobs, 12: all tasks and runs use the digest of the deployment.
    @Test func aServicesImageGetsItsDigestAtDeploy() async throws {
        try await TestAPI.run { api in
            func image(_ id: String) -> String? {
                api.cluster.snapshot.get(Service.self, id)?.spec.taskTemplate.containerSpec?.image
            }
            func update(_ id: String, _ body: String, asked image: String?) async throws {
                let answer = try await api.call(
                    .post, "/services/\(id)/update", query: api.version(ofService: id), body, image: image)
                #expect(answer.status == 200, "\(answer.text)")
            }
            let created = try await api.call(
                .post, "/services/create", TestAPI.service("old"))
            let old = try #require(created.member("ID"))
            #expect(image(old) == "bb:1")

            try await update(old, TestAPI.service("old", more: #","Labels":{"a":"b"}"#), asked: "bb:1@sha256:a")
            #expect(image(old) == "bb:1", "its tasks would be replaced for nothing")
            try await update(old, TestAPI.service("old", container: #","Env":["A=1"]"#), asked: "bb:1@sha256:a")
            #expect(image(old) == "bb:1@sha256:a")
            try await update(old, TestAPI.service("old", container: #","Env":["A=1"]"#), asked: "bb:1@sha256:b")
            #expect(image(old) == "bb:1@sha256:b", "the name has another meaning now")
            let given = TestAPI.service("old").replacing("bb:1", with: "bb:1@sha256:c")
            try await update(old, given, asked: nil)
            #expect(image(old) == "bb:1@sha256:c")

            let unknown = try await api.call(.post, "/services/create", TestAPI.service("new"), image: "bb:1")
            #expect(image(try #require(unknown.member("ID"))) == "bb:1")
        }
    }

    @Test func aRollbackNeedsSomethingToGoBackTo() async throws {
        try await TestAPI.run { api in
            let id = try await api.create("web")
            let version = api.version(ofService: id)
            let never = try await api.call(
                .post, "/services/web/update", query: version + [("rollback", "previous")])
            #expect(never.status == 400 && never.text.contains("previous spec"))
            #expect(
                try await api.call(.post, "/services/web/update", query: version + [("rollback", "x")]).status == 400)
        }
    }

    @Test func aRollbackRestoresTheLastVersionThatWorked() async throws {
        try await TestAPI.run { api in
            let id = try await api.create("web", more: #","Mode":{"Replicated":{"Replicas":2}}"#)
            func change(_ image: String, replicas: Int, rollback: String? = nil) async throws {
                let body = TestAPI.service("web", more: #","Mode":{"Replicated":{"Replicas":\#(replicas)}}"#)
                    .replacing("bb:1", with: image)
                let answer = try await api.call(
                    .post, "/services/web/update", query: api.version(ofService: id) + [("rollback", rollback)], body)
                #expect(answer.status == 200, "\(answer.text)")
            }
            func end(_ state: String) async throws {
                try await api.cluster.change(Service.self, id) { $0.updateStatus = UpdateStatus(state: state) }
            }
            func version() throws -> String {
                let spec = try #require(api.cluster.snapshot.get(Service.self, id)).spec
                return "\(spec.taskTemplate.containerSpec?.image ?? "") x \(spec.mode?.replicated?.replicas ?? 0)"
            }
            try await change("bb:2", replicas: 2)
            try await end("completed")
            // Two versions that fail, and a change of the number between them.
            try await change("bb:3", replicas: 2)
            try await end("paused")
            try await change("bb:4", replicas: 5)
            try await end("paused")
            try await change("", replicas: 0, rollback: "previous")
            #expect(try version() == "bb:2 x 5")
            try await end("rollback_completed")
            // Only the number has changed since.
            try await change("bb:2", replicas: 7)
            try await change("", replicas: 0, rollback: "previous")
            #expect(try version() == "bb:2 x 5")
        }
    }

    @Test func awriteNamesTheVersionItSaw() async throws {
        try await TestAPI.run { api in
            let id = try await api.create("web")
            let version = api.version(ofService: id)
            let body = TestAPI.service("web", container: #","Env":["A=1"]"#)
            for bad in [[], [("version", "x")], [("version", "-1")], [("version", "99999999999999999999")]] {
                #expect(try await api.call(.post, "/services/web/update", query: bad, body).status == 400)
            }
            #expect(try await api.call(.post, "/services/web/update", query: version, body).status == 200)
            let late = try await api.call(.post, "/services/web/update", query: version, body)
            #expect(late.status == 500 && late.text.contains("update out of sequence"))
        }
    }

    @Test func nameAndModeCannotChange() async throws {
        try await TestAPI.run { api in
            let id = try await api.create("web")
            for body in [TestAPI.service("other"), TestAPI.service("web", more: #","Mode":{"Global":{}}"#)] {
                let answer = try await api.call(.post, "/services/web/update", query: api.version(ofService: id), body)
                #expect(answer.status == 501, "\(answer.text)")
            }
        }
    }

    /// The planners write the service all the time: `docker service update` right after `create` is not too late for that.
    @Test func planningMeanwhileIsNoConflict() async throws {
        try await TestAPI.run { api in
            let id = try await api.create("web")
            let seen = api.version(ofService: id)
            try await api.cluster.change(Service.self, id) { $0.updateStatus = UpdateStatus(state: "completed") }
            let body = TestAPI.service("web", container: #","Env":["A=1"]"#)
            let answer = try await api.call(.post, "/services/web/update", query: seen, body)
            #expect(answer.status == 200, "\(answer.text)")
            #expect(answer.text == #"{"Warnings":null}"#)
            #expect(try await api.call(.post, "/services/web/update", query: seen, body).status == 500)
        }
    }

    @Test func aServiceWithoutANameGetsOneAndKeepsIt() async throws {
        try await TestAPI.run { api in
            let body = #"{"TaskTemplate":{"ContainerSpec":{"Image":"bb:1"}}}"#
            let answer = try await api.call(.post, "/services/create", body)
            let id = try #require(answer.member("ID"), "\(answer.text)")
            let name = try #require(api.cluster.snapshot.get(Service.self, id)?.spec.name)
            #expect(name.split(separator: "_").count == 2)
            #expect(
                try await api.call(.post, "/services/\(id)/update", query: api.version(ofService: id), body).status
                    == 200)
            #expect(api.cluster.snapshot.get(Service.self, id)?.spec.name == name)
        }
    }

    /// As engine 20.10 answers: clients read these members without asking whether they are there.
    @Test func aServiceIsShownWithWhatDockerFillsIn() async throws {
        try await TestAPI.run { api in
            let ports = #""Ports":[{"TargetPort":80,"PublishedPort":81}]"#
            let id = try await api.create("web", more: #","EndpointSpec":{"Mode":"",\#(ports)}"#)
            let plain = try await api.get("/services/\(id)", query: [("insertDefaults", "false")])
            for member in [
                #""ForceUpdate":0"#, #""Runtime":"container""#, #""Mode":"vip""#, #""PublishMode":"ingress""#,
                #""Labels":{}"#, #""Protocol":"tcp""#,
            ] { #expect(plain.text.contains(member), "\(member)") }
            #expect(!plain.text.contains("UpdateConfig") && !plain.text.contains("RestartPolicy"))
            let whole = try await api.get("/services/\(id)", query: [("insertDefaults", "true")])
            let update =
                #"{"FailureAction":"pause","MaxFailureRatio":0,"Monitor":5000000000,"Order":"stop-first","Parallelism":1}"#
            for member in [
                #""UpdateConfig":\#(update)"#, #""RollbackConfig":\#(update)"#, #""StopGracePeriod":10000000000"#,
                #""RestartPolicy":{"Condition":"any","Delay":5000000000,"MaxAttempts":0}"#, #""DNSConfig":{}"#,
                #""Resources":{"Limits":{},"Reservations":{}}"#, #""Placement":{}"#,
            ] { #expect(whole.text.contains(member), "\(member) in \(whole.text)") }
            // A client that sends back what it was shown changes nothing.
            let former = try #require(api.cluster.snapshot.get(Service.self, id))
            let spec = try JSON.encode(try whole.decode(Service.self).spec)
            let answer = try await api.call(
                .post, "/services/web/update", query: api.version(ofService: id), String(decoding: spec, as: UTF8.self))
            #expect(answer.status == 200, "\(answer.text)")
            #expect(api.cluster.snapshot.get(Service.self, id)?.specVersion == former.specVersion)
        }
    }

    @Test func optionsForTheNetworkDriverAreKept() async throws {
        try await TestAPI.run { api in
            try await api.cluster.addNetwork("app", subnet: "10.1.0.0/24", vni: 5000)
            let network = #"{"Target":"app","Aliases":["db"],"DriverOpts":{"a":"b"}}"#
            let id = try await api.create("web", more: #","Networks":[\#(network)]"#)
            #expect(try await api.get("/services/\(id)").text.contains(#""DriverOpts":{"a":"b"}"#))
        }
    }

    @Test func namesAreTakenOnce() async throws {
        try await TestAPI.run { api in
            _ = try await api.create("web")
            for name in ["web", "Web"] {
                let answer = try await api.call(.post, "/services/create", TestAPI.service(name))
                #expect(answer.status == 409 && answer.text.contains("name conflicts"), "\(answer.text)")
            }
        }
    }

    @Test func membersInAnyLetterCaseAreTaken() async throws {
        try await TestAPI.run { api in
            let id = try await api.create("web", more: #","Mode":{"replicated":{"Replicas":3}}"#)
            #expect(api.cluster.snapshot.get(Service.self, id)?.spec.mode?.replicated?.replicas == 3)
        }
    }

    @Test func aPrefixOfSeveralIsAmbiguous() async throws {
        try await TestAPI.run { api in
            try await api.cluster.addService("abc1")
            try await api.cluster.addService("abc2")
            let answer = try await api.get("/services/abc")
            #expect(answer.status == 400 && answer.text.contains("ambiguous"))
            #expect(try await api.get("/services/abc1").status == 200)
        }
    }

    static let ports: [(String, String, Int)] = [
        (#"{"TargetPort":80,"PublishedPort":8080}"#, #"{"TargetPort":81,"PublishedPort":8080}"#, 400),
        (#"{"TargetPort":80,"PublishedPort":8080}"#, #"{"TargetPort":80,"PublishedPort":8081}"#, 201),
        (
            #"{"TargetPort":80,"PublishedPort":8080}"#, #"{"TargetPort":80,"PublishedPort":8080,"Protocol":"udp"}"#,
            201
        ),
        (
            #"{"TargetPort":80,"PublishedPort":8080}"#,
            #"{"TargetPort":80,"PublishedPort":8080,"PublishMode":"host"}"#, 400
        ),
        (
            #"{"TargetPort":80,"PublishedPort":8080,"PublishMode":"host"}"#,
            #"{"TargetPort":80,"PublishedPort":8080,"PublishMode":"host"}"#, 201
        ),
        (#"{"TargetPort":80}"#, #"{"TargetPort":80}"#, 201),
    ]

    /// Also before the allocator has given the first one its ports.
    @Test(arguments: ports) func portsAreOneServices(first: String, second: String, status: Int) async throws {
        try await TestAPI.run { api in
            _ = try await api.create("one", more: #","EndpointSpec":{"Ports":[\#(first)]}"#)
            let answer = try await api.call(
                .post, "/services/create", TestAPI.service("two", more: #","EndpointSpec":{"Ports":[\#(second)]}"#))
            #expect(answer.status == status, "\(answer.text)")
            if status == 400 { #expect(answer.text.contains("already in use by service 'one'")) }
        }
    }

    /// Also in host mode. A port of TCP and one of UDP may have the same number.
    @Test(arguments: ["host", "ingress"]) func oneServiceHasAPortOnce(mode: String) async throws {
        try await TestAPI.run { api in
            func create(_ name: String, _ transport: String) async throws -> TestAPI.Answer {
                let port = #""PublishedPort":8080,"PublishMode":"\#(mode)""#
                let ports = #"[{"TargetPort":80,\#(port)},{"TargetPort":81,"Protocol":"\#(transport)",\#(port)}]"#
                return try await api.call(
                    .post, "/services/create", TestAPI.service(name, more: #","EndpointSpec":{"Ports":\#(ports)}"#))
            }
            let refusal = try await create("one", "tcp")
            #expect(refusal.status == 400 && refusal.text.contains("duplicate published ports"), "\(refusal.text)")
            #expect(try await create("two", "udp").status == 201)
        }
    }

    static let filters: [(String, [String])] = [
        ("", ["api1", "web1", "web2"]), ("{}", ["api1", "web1", "web2"]),
        (#"{"name":{"web":true}}"#, ["web1", "web2"]), (#"{"name":["web"]}"#, ["web1", "web2"]),
        (#"{"name":{"web":false}}"#, ["api1", "web1", "web2"]), (#"{"id":["web1","api"]}"#, ["api1", "web1"]),
        (#"{"label":["tier"]}"#, ["web1"]), (#"{"label":{"tier=front":true}}"#, ["web1"]),
        (#"{"label":["tier=back"]}"#, []), (#"{"mode":["global"]}"#, []),
        (#"{"mode":["replicated"],"name":["api"]}"#, ["api1"]), (#"{"runtime":["plugin"]}"#, []),
    ]

    @Test(arguments: filters) func filtersInBothForms(filter: String, wanted: [String]) async throws {
        try await TestAPI.run { api in
            for id in ["web1", "web2", "api1"] { try await api.cluster.addService(id) }
            try await api.cluster.change(Service.self, "web1") { $0.spec.labels = ["tier": "front"] }
            #expect(try await api.list("/services", filters: filter) == wanted)
        }
    }

    @Test(arguments: ["x", "[]", "{\"name\":1}", "{\"nope\":[\"a\"]}", "{\"name\":[1]}", "\u{0}"])
    func filtersThatAreNoneAreRefused(filter: String) async throws {
        try await TestAPI.run { (api: TestAPI) async throws in
            for path in ["/services", "/tasks", "/nodes", "/networks"] {
                #expect(try await api.get(path, query: [("filters", filter)]).status == 400, "\(path)")
            }
        }
    }

    @Test func statusCountsWhatRuns() async throws {
        try await TestAPI.run { api in
            try await api.cluster.addNode("n1")
            try await api.cluster.addNode("n2", state: .down)
            try await api.cluster.addService("web", replicas: 4)
            try await api.cluster.addTask("t1", node: "n1")
            try await api.cluster.addTask("t2", node: "n2")
            try await api.cluster.addTask("t3", node: "n1", desired: .shutdown)
            try await api.cluster.addTask("t4", node: "n1", state: .complete)
            let answer = try await api.get("/services", query: [("status", "true")]).decode([Service].self)
            #expect(
                answer.first?.serviceStatus == ServiceStatus(runningTasks: 1, desiredTasks: 4, completedTasks: 1))
        }
    }

    @Test func statusNamesNodesWhereAnotherProgramHasThePort() async throws {
        try await TestAPI.run { api in
            for (node, state) in [("n1", NodeState.ready), ("n2", .ready), ("n3", .down)] {
                try await api.cluster.addNode(node, state: state)
                try await api.cluster.change(Node.self, node) {
                    $0.description.hostNetwork = HostNetwork(takenPorts: [
                        .init(transport: .tcp, port: 80), .init(transport: .udp, port: 81),
                        .init(transport: .tcp, port: 82),
                    ])
                }
            }
            try await api.cluster.addService("web", replicas: 1)
            try await api.cluster.addTask("t1", node: "n2")
            func taken(_ ports: [PortConfig]) async throws -> [ServiceStatus.TakenPort]? {
                try await api.cluster.change(Service.self, "web") { $0.endpoint.ports = ports }
                return try await api.get("/services", query: [("status", "true")]).decode([Service].self).first?
                    .serviceStatus?.takenPorts
            }
            #expect(try await taken([PortConfig(targetPort: 80, publishedPort: 81)]) == nil)
            #expect(
                try await taken([PortConfig(targetPort: 80, publishedPort: 80)]) == [
                    .init(nodeID: "n1", transport: .tcp, port: 80), .init(nodeID: "n2", transport: .tcp, port: 80),
                ])
            // In host mode only where a task is.
            #expect(
                try await taken([PortConfig(targetPort: 80, publishedPort: 82, publishMode: .host)]) == [
                    .init(nodeID: "n2", transport: .tcp, port: 82)
                ])
        }
    }

    @Test(arguments: ["", #","Mode":{}"#, #","Mode":{"Replicated":{}}"#])
    func aServiceWithoutANumberHasOneTask(mode: String) async throws {
        try await TestAPI.run { api in
            let id = try await api.create("web", more: mode)
            #expect(try await api.get("/services/\(id)").decode(Service.self).spec.mode == .replicated(1))
        }
    }
}
