import HTTP
import Model
import Platform
import Store
import TestSupport
import Testing

@testable import Discovery

/// `/v1/snapshot`, as `consul snapshot save`, `inspect` and `restore` use it.
@Suite(.timeLimit(.minutes(15))) struct SnapshotTests {
    private func save(_ member: CatalogMember) async throws -> [UInt8] {
        let answer = await DiscoveryAPI(cluster: member).respond(to: HTTPRequest(.get, "/v1/snapshot"))
        #expect(answer.status == .ok)
        return try await answer.body.collect(upTo: 1 << 24)
    }

    private func restore(_ archive: [UInt8], _ member: CatalogMember) async throws -> (status: Int, text: String) {
        let answer = await DiscoveryAPI(cluster: member).respond(
            to: HTTPRequest(.put, "/v1/snapshot", body: HTTPBody(archive)))
        return (answer.status.code, String(decoding: try await answer.body.collect(upTo: 1 << 16), as: UTF8.self))
    }

    @Test func stateIsAsItWasSaved() async throws {
        let member = try await CatalogMember()
        for number in 0..<1_500 { _ = try await member.ask(.put, "/v1/kv/k\(number)?flags=\(number)", "v\(number)") }
        let printer = #"{"Node":"printer","Address":"192.0.2.7","Service":{"Service":"ipp","Port":631}}"#
        _ = try await member.ask(.put, "/v1/catalog/register", printer)
        try await member.register("own", .passing)
        let archive = try await save(member)
        let keys = try await member.ask(.get, "/v1/kv/?recurse").text
        _ = try await member.ask(.delete, "/v1/kv/k1?recurse")
        _ = try await member.ask(.put, "/v1/kv/new", "x")
        _ = try await member.ask(.put, "/v1/kv/k7", "changed")
        _ = try await member.ask(.put, "/v1/catalog/deregister", #"{"Node":"printer"}"#)
        _ = try await member.ask(
            .put, "/v1/catalog/register", #"{"Node":"printer","Address":"192.0.2.9","Service":{"Service":"fax"}}"#)
        _ = try await member.ask(
            .put, "/v1/catalog/register", #"{"Node":"scanner","Address":"192.0.2.8","Service":{"Service":"scan"}}"#)
        #expect(try await restore(archive, member).status == 200)
        func content(_ text: String) -> [Substring] {
            text.split(separator: "},{").map {
                $0.prefix(upTo: $0.firstRange(of: #","CreateIndex""#)?.lowerBound ?? $0.endIndex)
            }
        }
        #expect(content(try await member.ask(.get, "/v1/kv/?recurse").text) == content(keys))
        #expect(try await member.ask(.get, "/v1/catalog/service/ipp").text.contains("192.0.2.7"))
        // What is on nodes of the cluster is theirs.
        #expect(try await member.ask(.get, "/v1/catalog/services").text == #"{"ipp":[],"own":[]}"#)
        let before = member.store.revision
        #expect(try await restore(archive, member).status == 200)
        #expect(member.store.revision == before, "nothing is written where nothing changes")
    }

    private func queries(_ member: CatalogMember) async throws -> String {
        let answer = try await member.ask(.get, "/v1/query")
        #expect(answer.status == 200)
        return answer.text.replacing(#/,"(Create|Modify)Index":\d+/#, with: "")
    }

    @Test func preparedQueriesAreAsTheyWereSaved() async throws {
        let member = try await CatalogMember()
        let session = try await member.session()
        var ids: [String] = []
        for body in [
            #"{"Name":"front","Service":{"Service":"web","Tags":["v1"],"Near":"_agent"},"DNS":{"TTL":"10s"}}"#,
            #"{"Name":"back","Service":{"Service":"api"}}"#, #"{"Name":"gone","Service":{"Service":"api"}}"#,
            #"{"Name":"geo-","Template":{"Type":"name_prefix_match"},"Service":{"Service":"${name.suffix}"}}"#,
            #"{"Session":"\#(session)","Service":{"Service":"web"}}"#,
        ] {
            let answer = try await member.ask(.post, "/v1/query", body)
            #expect(answer.status == 200, "\(answer.text)")
            ids.append(String(answer.text.dropFirst(#"{"ID":""#.count).dropLast(2)))
        }
        let (archive, saved) = (try await save(member), try await queries(member))

        // Two have each other's names, one is gone, and a new one has its name.
        for (id, name) in [(ids[0], "x"), (ids[1], "front"), (ids[0], "back")] {
            let answer = try await member.ask(
                .put, "/v1/query/\(id)", #"{"Name":"\#(name)","Service":{"Service":"other"}}"#)
            #expect(answer.status == 200, "\(answer.text)")
        }
        _ = try await member.ask(.delete, "/v1/query/\(ids[2])")
        _ = try await member.ask(.post, "/v1/query", #"{"Name":"GONE","Service":{"Service":"other"}}"#)
        #expect(try await queries(member) != saved)
        let restored = try await restore(archive, member)
        #expect(restored.status == 200, "\(restored.text)")
        #expect(try await queries(member) == saved)
        let before = member.store.revision
        #expect(try await restore(archive, member).status == 200)
        #expect(member.store.revision == before, "nothing is written where nothing changes")
    }

    /// Whoever changes a query shows its token. A snapshot has none.
    @Test func changedQueryComesBackWithoutItsToken() async throws {
        let member = try await CatalogMember()
        try await member.lone.put(
            AccessToken(
                id: "reader", createdAt: .init(seconds: 1), name: "reader", hash: AccessToken.hash(of: "secret"),
                policy: AccessPolicy(rules: [.init(kind: .catalog, access: .read)])))
        let body = #"{"Name":"q","Token":"mt-reader-secret","Service":{"Service":"web"}}"#
        let made = try await member.ask(.post, "/v1/query", body)
        #expect(made.status == 200, "\(made.text)")
        let archive = try await save(member)
        func tokens() -> [String] { member.store.snapshot.all(PreparedQuery.self).map(\.tokenID) }
        #expect(try await restore(archive, member).status == 200)
        #expect(tokens() == ["reader"])
        let id = made.text.dropFirst(#"{"ID":""#.count).dropLast(2)
        let changed = try await member.ask(
            .put, "/v1/query/\(id)", body.replacing(#""web""#, with: #""api""#))
        #expect(changed.status == 200, "\(changed.text)")
        #expect(try await restore(archive, member).status == 200)
        #expect(tokens() == [""])
    }

    @Test func snapshotOfAnEarlierVersionLeavesPreparedQueriesAlone() async throws {
        let member = try await CatalogMember()
        _ = try await member.ask(.post, "/v1/query", #"{"Name":"q","Service":{"Service":"web"}}"#)
        let catalog = Base64.text(CatalogCoding.encoded([]))
        func archive(_ more: String) throws -> [UInt8] {
            let content = #"{"format":1,"keys":[],"catalog":"\#(catalog)"\#(more)}"#
            return try SnapshotArchive.pack(Array(content.utf8), meta: Array("{}".utf8))
        }
        #expect(try await restore(archive(""), member).status == 200)
        let damaged = try await restore(archive(#","queries":[{"Name":"r","Service":{"Service":"web"}}]"#), member)
        #expect(damaged.status == 400 && damaged.text.contains("has no ID"), "\(damaged.text)")
        #expect(member.store.snapshot.all(PreparedQuery.self).map(\.queryName) == ["q"])
        #expect(try await restore(archive(#","queries":[]"#), member).status == 200)
        #expect(member.store.snapshot.count(PreparedQuery.self) == 0)
    }

    /// The programs that every Debian has take it as what it is.
    @Test func archiveIsOneForOtherProgramsToo() async throws {
        let directory = try TemporaryDirectory("snapshot")
        let content = (0..<200_000).map { UInt8(truncatingIfNeeded: $0 &* 7) }
        try Files.write(directory.file("a.snap"), SnapshotArchive.pack(content, meta: Array("{}".utf8)))
        let script =
            "cd \(directory.file("")) && gzip -dc a.snap >/dev/null && tar -xzf a.snap && sha256sum -c SHA256SUMS"
        let loop = try EventLoop(name: "archive")
        defer { loop.stop() }
        let result = try await ChildProcess.run(.init("/bin/sh", ["-c", script]), loop: loop)
        #expect(result.status == .exited(0), "\(String(decoding: result.stderr, as: UTF8.self))")
        #expect(try Files.read(directory.file("state.bin"), limit: 1 << 20) == content)
    }

    /// Version 0.6.0 reads only a header without flags, followed by uncompressed blocks and the trailer.
    @Test(arguments: [0, 65_535, 3 << 20]) func archiveHasOnlyUncompressedBlocks(size: Int) throws {
        let content = [UInt8](repeating: 7, count: size)
        let archive = try SnapshotArchive.pack(content, meta: Array("{}".utf8))
        #expect(try SnapshotArchive.unpack(archive) == content)
        #expect(archive.starts(with: [0x1f, 0x8b, 8, 0]))
        var (reader, isLast) = (ByteReader(archive.dropFirst(10)), false)
        while !isLast {
            let kind = try reader.integer(UInt8.self)
            try #require(kind <= 1)
            isLast = kind == 1
            let count = try reader.integer(UInt16.self)
            _ = try reader.raw(2 + Int(count))
        }
        #expect(reader.rest.count == 8)
    }

    @Test func damagedArchivesAreRefused() throws {
        let archive = try SnapshotArchive.pack(Array(repeating: 7, count: 2_000), meta: Array("{}".utf8))
        #expect(try SnapshotArchive.unpack(archive).count == 2_000)
        var random = Seeded(7)
        for _ in 0..<2_000 {
            var damaged = archive
            switch Int.random(in: 0..<3, using: &random) {
            case 0: damaged.removeLast(Int.random(in: 1..<damaged.count, using: &random))
            // The first bytes may say another time or system.
            case 1:
                damaged[Int.random(in: 10..<damaged.count, using: &random)] ^=
                    1 << UInt8.random(in: 0..<8, using: &random)
            default: damaged = damaged.map { _ in UInt8.random(in: 0...255, using: &random) }
            }
            #expect(throws: HTTPError.self) { try SnapshotArchive.unpack(damaged) }
        }
    }
}
