import DockerAPI
import Model
import Platform
import Testing

@testable import Agent

@Suite struct HeldFilesTests {
    private func contents(_ held: HeldFiles, of task: ClusterTask) -> [String: [UInt8]] {
        Dictionary(uniqueKeysWithValues: held.files(of: task).map { ($0.id, $0.content.bytes) })
    }

    private func task(secrets: [String] = [], configs: [String] = []) -> ClusterTask {
        var task = makeTask("true")
        task.spec.containerSpec?.secrets = secrets.map {
            FileReference(secretID: $0, secretName: "name-\($0)", file: .init(name: $0))
        }
        task.spec.containerSpec?.configs = configs.map {
            FileReference(configID: $0, configName: "name-\($0)", file: .init(name: $0))
        }
        return task
    }

    private func file(_ id: String) -> AssignedFile { AssignedFile(id: id, content: Base64Bytes(Array(id.utf8))) }

    @Test func fromNothingToAllAndBack() {
        var held = HeldFiles()
        let task = task(secrets: ["s1"], configs: ["c1"])
        #expect(held.supply(of: self.task()) == .complete, "it needs none")
        #expect(held.supply(of: task) == .awaited)
        held.take([file("s1")])
        #expect(held.supply(of: task) == .awaited)
        held.take([file("c1"), file("other")])
        #expect(held.supply(of: task) == .complete)
        #expect(contents(held, of: task) == ["s1": Array("s1".utf8), "c1": Array("c1".utf8)], "and nothing else")
        held.keep(["s1"])
        #expect(held.supply(of: task) == .missing("config not found: name-c1"))
        held.take([file("c1")])
        held.drop(["s1", "unknown"])
        #expect(held.supply(of: task) == .missing("secret not found: name-s1"))
        #expect(contents(held, of: task) == ["c1": Array("c1".utf8)])
    }

    @Test func theNewestLoginOfAServiceCounts() {
        func file(_ serviceID: String, _ version: UInt64, _ password: String) -> AssignedFile {
            var login = ServiceLogin(
                serviceID: serviceID,
                credentials: Array(RegistryCredentials(username: "ann", password: password).headerValue.utf8), at: .zero
            )
            login.version = ObjectVersion(index: version)
            return AssignedFile(id: login.fileID, content: login.credentials)
        }
        var held = HeldFiles()
        #expect(held.login(of: "s1") == nil)
        held.take([file("s1", 99, "old"), file("s1", 100, "new"), file("s2", 200, "other")])
        #expect(held.login(of: "s1")?.password == "new" && held.login(of: "s2")?.password == "other")
        held.keep([file("s2", 200, "").id])
        #expect(held.login(of: "s1") == nil)
    }
}
