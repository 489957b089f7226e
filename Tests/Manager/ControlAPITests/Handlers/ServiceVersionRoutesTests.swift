import HTTP
import Model
import Platform
import Store
import Testing

@testable import ControlAPI
@testable import ManagerTestSupport
@testable import Planning

/// Versions of services, canaries and plans over the API.
@Suite(.timeLimit(.minutes(15))) struct ServiceVersionRoutesTests {
    private func run(_ body: (TestAPI) async throws -> Void) async throws {
        try await TestAPI.run { api in
            try await body(api)
        }
    }

    private func update(_ api: TestAPI, _ id: String, _ body: String) async throws {
        let answer = try await api.call(.post, "/services/\(id)/update", query: api.version(ofService: id), body)
        try #require(answer.status == 200, "\(answer.text)")
    }

    private func versions(_ api: TestAPI) async throws -> [ServiceVersion] {
        try await api.get("/cluster/services/web/versions").decode([ServiceVersion].self)
    }

    @Test func theLastTenVersionsAreKept() async throws {
        try await run { api in
            let id = try await api.create("web")
            for number in 2...13 {
                try await update(api, id, TestAPI.service("web").replacing("bb:1", with: "bb:\(number)"))
            }
            // Another number of replicas is no other version.
            let scaled = TestAPI.service("web", more: #","Mode":{"Replicated":{"Replicas":5}}"#)
            try await update(api, id, scaled.replacing("bb:1", with: "bb:13"))
            let versions = try await versions(api)
            #expect(versions.map(\.number) == Array(4...13))
            #expect(versions.map { $0.spec.taskTemplate.containerSpec?.image } == (4...13).map { "bb:\($0)" })
            #expect(versions.map(\.isPresent) == Array(repeating: false, count: 9) + [true])
            #expect(api.cluster.snapshot.count(ServiceVersion.self) == 10)
            #expect(try await api.call(.delete, "/services/web").status == 200)
            #expect(api.cluster.snapshot.count(ServiceVersion.self) == 0)
        }
    }

    @Test func aVersionSaysWhoMadeItAndHow() async throws {
        try await run { api in
            let id = try await api.create("web")
            var request = HTTPRequest(
                .post, "/services/web/update", query: api.version(ofService: id),
                body: HTTPBody(TestAPI.service("web", container: #","Env":["A=1"]"#)))
            request.headers[CallerName.field] = "token ci"
            #expect(try await api.client.send(request).status == .ok)
            let versions = try await versions(api)
            #expect(versions.map(\.reason) == ["created", "updated"])
            #expect(versions.last?.author == "token ci")
        }
    }

    @Test func aServiceReturnsToAVersion() async throws {
        try await run { api in
            let id = try await api.create("web", more: #","Mode":{"Replicated":{"Replicas":2}}"#)
            for number in 2...4 {
                let body = TestAPI.service("web", more: #","Mode":{"Replicated":{"Replicas":7}}"#)
                try await update(api, id, body.replacing("bb:1", with: "bb:\(number)"))
            }
            let path = "/cluster/services/web/rollback"
            let seen = api.version(ofService: id)
            let answer = try await api.call(.post, path, query: seen + [("to", "1")])
            #expect(answer.status == 200, "\(answer.text)")
            let service = try #require(api.cluster.snapshot.get(Service.self, id))
            #expect(service.spec.taskTemplate.containerSpec?.image == "bb:1" && service.spec.replicas == 7)
            #expect(service.updateStatus?.state == "rollback_started")
            #expect(try await versions(api).last?.reason == "rollback to 1")

            // scenarios.md, Updates and rollbacks: refused if the service has moved on.
            let late = try await api.call(.post, path, query: seen + [("to", "2")])
            #expect(late.status == 500 && late.text.contains("out of sequence"))
            for (number, status, text) in [
                ("9", 404, "Versions 1 to 5 are kept"), ("5", 400, "current version"), ("x", 400, "number"),
            ] {
                let refused = try await api.call(.post, path, query: api.version(ofService: id) + [("to", number)])
                #expect(refused.status == status && refused.text.contains(text), "\(refused.text)")
            }
        }
    }

    @Test func aVersionWhoseSecretIsGoneIsRefused() async throws {
        try await run { api in
            try await api.cluster.addSecret("password", "x")
            let secret = #","Secrets":[{"SecretID":"password","SecretName":"password","File":{"Name":"p"}}]"#
            let made = try await api.call(.post, "/services/create", TestAPI.service("web", container: secret))
            let id = try #require(made.member("ID"))
            try await update(api, id, TestAPI.service("web"))
            try await api.cluster.write { $0.delete(Secret.self, "password") }
            #expect(try await versions(api).map(\.missing) == [["secret password"], nil])
            let refused = try await api.call(
                .post, "/cluster/services/web/rollback", query: api.version(ofService: id) + [("to", "1")])
            #expect(refused.status == 400 && refused.text.contains("secret password"), "\(refused.text)")
        }
    }

    /// scenarios.md, Updates and rollbacks: both configurations keep their own values.
    @Test func updateAndRollbackAreSetApart() async throws {
        try await run { api in
            let id = try await api.create(
                "web",
                more: #","UpdateConfig":{"Parallelism":2,"Order":"start-first","MaxFailureRatio":0.25},"#
                    + #""RollbackConfig":{"Parallelism":0,"Delay":5,"FailureAction":"continue","Monitor":7}"#)
            var service = try await api.get("/services/web").decode(Service.self)
            #expect(service.spec.updateConfig?.parallelism == 2 && service.spec.updateConfig?.maxFailureRatio == 0.25)
            #expect(service.spec.rollbackConfig?.parallelism == 0 && service.spec.rollbackConfig?.order == "stop-first")
            let former = service.spec.rollbackConfig
            service.spec.updateConfig?.order = "stop-first"
            try await update(api, id, String(decoding: try JSON.encode(service.spec), as: UTF8.self))
            service = try await api.get("/services/web").decode(Service.self)
            #expect(service.spec.updateConfig?.order == "stop-first" && service.spec.rollbackConfig == former)
        }
    }

    @Test func aServiceWithoutStoredVersionsIsItsOwnFirstVersion() async throws {
        try await TestAPI.run { api in
            let id = try await api.create("web")
            try await api.cluster.write { transaction in
                for row in transaction.snapshot.all(ServiceVersion.self) {
                    transaction.delete(ServiceVersion.self, row.id)
                }
            }
            #expect(try await versions(api).map(\.number) == [1])
            try await update(api, id, TestAPI.service("web", container: #","Env":["A=1"]"#))
            #expect(try await versions(api).map(\.spec.taskTemplate.containerSpec?.env) == [nil, ["A=1"]])
        }
    }

    @Test(arguments: [
        (#"{"martlet.update.canary":"many"}"#, "martlet.update.canary"),
        (#"{"martlet.update.canary":"-1"}"#, "martlet.update.canary"),
        (#"{"martlet.update.strategy":"green"}"#, "rolling or blue-green"),
        (#"{"martlet.update.keep":"long"}"#, "such as 10m"), (#"{"martlet.update.keep":"8d"}"#, "at most 7d"),
        (#"{"martlet.update.strategy":"blue-green","martlet.update.canary":"1"}"#, "cannot be used with"),
    ]) func labelsAreChecked(labels: String, text: String) async throws {
        try await run { api in
            let answer = try await api.call(
                .post, "/services/create", TestAPI.service("web", more: #","Labels":\#(labels)"#))
            #expect(answer.status == 400 && answer.text.contains(text), "\(answer.text)")
        }
    }

    @Test func servicesAreListedByTheNameOfTheirImage() async throws {
        try await run { api in
            let id = try await api.create("web")
            _ = try await api.create("other")
            try await api.cluster.change(Service.self, id) {
                $0.spec.taskTemplate.containerSpec?.image = "bb:2@sha256:01"
            }
            for (image, names) in [("bb:2", ["web"]), ("bb:1", ["other"]), ("bb", [])] {
                let services = try await api.get("/services", query: [("image", image)]).decode([Service].self)
                #expect(services.compactMap(\.name) == names)
            }
        }
    }

    @Test func aPlanChangesNothing() async throws {
        try await run { api in
            for number in 1...3 { try await api.cluster.addNode("n\(number)", address: "192.0.2.\(number)") }
            let revision = api.cluster.store.revision
            let body = TestAPI.service("web", more: #","Mode":{"Replicated":{"Replicas":2}}"#)
            let answer = try await api.call(.post, "/cluster/services/plan", body)
            let plan = try answer.decode(ServicePlan.self)
            #expect(plan.steps.map(\.action) == [.create, .create] && plan.steps.map(\.task) == ["web.1", "web.2"])
            #expect(Set(plan.steps.map(\.node)).count == 2 && plan.image == "bb:1")
            #expect(api.cluster.store.revision == revision)
            let wrong = try await api.call(.post, "/cluster/services/plan", TestAPI.service("-"))
            #expect(wrong.status == 400)
            let unknown = try await api.call(.post, "/cluster/services/plan", query: [("service", "x")], body)
            #expect(unknown.status == 404)
        }
    }
}
