import Foundation
import Images
import Platform
import TestSupport
import Testing

@testable import Engine

@Suite struct ContainerStoreTests {
    private static let id = String(repeating: "a1", count: 32)

    /// A record as schema 1 has it: the specification is a service's.
    private static let firstRecord = """
        {"specification":{"id":"\(id)","name":"web.1.t1","labels":{"team":"shop"},
         "limits":{"NanoCPUs":500000000,"MemoryBytes":67108864,"Pids":33},
         "network":{"namespacePath":"/run/n","hosts":"127.0.0.1 localhost\\n","resolverConfiguration":"nameserver 127.0.0.11\\n"},
         "spec":{"Image":"web:1","Command":["/bin/web"],"Args":["-v"],"Env":["A=b"],"Dir":"/srv","User":"www","Groups":["audio"],
          "Hostname":"box","Hosts":["10.0.0.9 db"],"TTY":true,"ReadOnly":true,"StopSignal":"USR1","StopGracePeriod":3000000000,
          "Mounts":[{"Source":"/data","Target":"/d","ReadOnly":true},
                    {"Type":"tmpfs","Target":"/t","TmpfsOptions":{"SizeBytes":4096,"Mode":448}}],
          "Secrets":[{"SecretID":"s1","SecretName":"db","File":{"Name":"db","UID":"7","GID":"8","Mode":256}}],
          "Configs":[{"ConfigID":"c1","ConfigName":"conf","File":{"Name":"app.conf"}}],
          "Sysctls":{"net.core.somaxconn":"9"},"CapabilityAdd":["NET_ADMIN"],"CapabilityDrop":["CHOWN"],
          "Ulimits":[{"Name":"nofile","Soft":10,"Hard":20}]}},
         "image":"sha256:\(id)","state":"exited","arguments":["/bin/web","-v"],"stopSignal":10,
         "createdAt":"2026-01-02T03:04:05Z","exit":{"code":3,"wasOutOfMemory":false,"at":"2026-01-02T03:05:05Z"}}
        """

    @Test func opensTheFirstSchema() throws {
        let folder = try TemporaryDirectory()
        let path = folder.file("containers.db")
        do {
            let database = try SQLiteDatabase(path)
            try database.execute("CREATE TABLE containers (id TEXT PRIMARY KEY, record BLOB NOT NULL)")
            try database.prepare("INSERT INTO containers VALUES (?, ?)")
                .run([.text(Self.id), .blob(Array(Self.firstRecord.utf8))])
            try database.setUserVersion(1)
        }
        // The second time it is in today's schema.
        for _ in 1...2 {
            let records = try ContainerStore(path: path).all()
            let record = try #require(records.first)
            #expect(records.count == 1)
            #expect(record.state == .exited)
            #expect(record.exit?.code == 3)
            let specification = record.specification
            #expect(specification.name == "web.1.t1")
            #expect(specification.image == "web:1")
            #expect(specification.labels == ["team": "shop"])
            #expect(specification.entrypoint == ["/bin/web"])
            #expect(specification.command == ["-v"])
            #expect(specification.environment == ["A=b"])
            #expect(specification.hasTerminal && specification.isRootReadOnly)
            #expect(specification.stopGrace == .seconds(3))
            #expect(specification.limits == .init(nanoCPUs: 500_000_000, memoryBytes: 64 << 20, processes: 33))
            #expect(
                specification.mounts == [
                    .init(type: "bind", source: "/data", target: "/d", isReadOnly: true),
                    .init(type: "tmpfs", target: "/t", sizeBytes: 4096, mode: 0o700),
                ])
            #expect(
                specification.files == [
                    .init(contentID: "s1", name: "db", path: "/run/secrets/db", userID: 7, groupID: 8, mode: 0o400),
                    .init(contentID: "c1", name: "conf", path: "/app.conf", mayExecute: true),
                ])
            #expect(specification.resourceLimits == [.init(name: "nofile", soft: 10, hard: 20)])
            #expect(specification.sysctls == ["net.core.somaxconn": "9"])
            #expect(specification.addedCapabilities == ["NET_ADMIN"])
            #expect(specification.droppedCapabilities == ["CHOWN"])
            #expect(specification.network.namespacePath == "/run/n")
        }
    }

    @Test func refusesANewerSchema() throws {
        let folder = try TemporaryDirectory()
        let path = folder.file("containers.db")
        do { try SQLiteDatabase(path).setUserVersion(99) }
        #expect(throws: EngineError.self) { _ = try ContainerStore(path: path) }
    }
}
