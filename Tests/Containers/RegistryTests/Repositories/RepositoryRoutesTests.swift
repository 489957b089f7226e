import CLinux
import ContainerTestSupport
import DockerAPI
import Foundation
import HTTP
import Images
import Platform
import Synchronization
import TestSupport
import Testing

@testable import Registry

/// The registry that managers serve, as its clients speak to it.
@Suite(.enabled(if: Probe.isRoot), .timeLimit(.minutes(15)))
struct RepositoryRoutesTests {
    /// The names of one cluster, for any number of nodes.
    private final class Names: RepositoryIndex {
        private struct Row {
            var repository: String
            var manifest: ManifestSummary
            var tags: Set<String>
        }

        private let rows = Mutex<[Row]>([])

        func manifest(_ reference: String, in repository: String) -> ManifestSummary? {
            rows.withLock { rows in
                rows.first {
                    $0.repository == repository && ($0.manifest.digest == reference || $0.tags.contains(reference))
                }?.manifest
            }
        }

        func put(_ manifest: ManifestSummary, as tag: String?, in repository: String) {
            rows.withLock { rows in
                for place in rows.indices where rows[place].repository == repository {
                    if let tag { rows[place].tags.remove(tag) }
                }
                let tags = Set([tag].compactMap(\.self))
                if let place = rows.firstIndex(where: { $0.repository == repository && $0.manifest == manifest }) {
                    rows[place].tags.formUnion(tags)
                } else {
                    rows.append(Row(repository: repository, manifest: manifest, tags: tags))
                }
            }
        }

        func remove(_ reference: String, from repository: String) -> Bool {
            guard let manifest = manifest(reference, in: repository) else { return false }
            rows.withLock { $0.removeAll { $0.repository == repository && $0.manifest == manifest } }
            return true
        }

        func tags(of repository: String) -> [String]? {
            let found = rows.withLock { $0.filter { $0.repository == repository } }
            return found.isEmpty ? nil : found.flatMap(\.tags).sorted()
        }

        func repositories() -> [String] { rows.withLock { Set($0.map(\.repository)).sorted() } }

        func referrers(of digest: String, in repository: String) -> [ManifestSummary] {
            rows.withLock { $0.filter { $0.repository == repository && $0.manifest.subject == digest }.map(\.manifest) }
        }

        func owner(ofBlob digest: String) -> (manifest: ManifestSummary, size: Int64)? {
            rows.withLock { rows in
                rows.lazy.compactMap { row in
                    row.manifest.blobs.first { $0.digest == digest }.map { (row.manifest, $0.size) }
                }.first
            }
        }
    }

    /// One manager's registry.
    private struct Site {
        let images: ImageStore
        let routes: RepositoryRoutes

        init(_ directory: String, _ names: Names, others: ImageStore? = nil) throws {
            var limits = ImageStore.Limits()
            limits.bytes = 1 << 20
            let images = try ImageStore(directory: directory, limits: limits, time: SystemTime())
            self.images = images
            routes = RepositoryRoutes(images: images, downloads: SharedDownloads(), index: names, time: HandClock()) {
                _ in
                HeldContent(of: others ?? images)
            }
        }

        func send(
            _ method: HTTPMethod, _ target: String, _ body: [UInt8] = [], _ headers: HTTPHeaders = HTTPHeaders()
        ) async throws -> (status: Int, headers: HTTPHeaders, body: [UInt8]) {
            let response = await routes.respond(
                to: HTTPRequest(method, target, headers: headers, body: HTTPBody(body)))
            #expect(response.headers["Docker-Distribution-API-Version"] == "registry/2.0")
            return (response.status.code, response.headers, try await response.body.collect(upTo: 8 << 20))
        }

        func push(blob: [UInt8], to repository: String = "app") async throws -> ContentDigest {
            let digest = ContentDigest(of: blob)
            let answer = try await send(.post, "/v2/\(repository)/blobs/uploads/?digest=\(digest)", blob)
            #expect(answer.status == 201)
            return digest
        }

        /// Pushes an image with one layer; answers its manifest.
        func push(
            image name: String, to repository: String = "app", tag: String, architecture: String = "amd64"
        ) async throws -> [UInt8] {
            var tar = TarBuilder()
            tar.add("file", text: name)
            let layer = tar.finished
            let config = Array(
                #"{"architecture":"\#(architecture)","os":"linux","rootfs":{"type":"layers","diff_ids":["\#(ContentDigest(of: layer))"]}}"#
                    .utf8)
            let parts = [(config, try await push(blob: config)), (layer, try await push(blob: layer))]
            let manifest = Array(
                #"{"schemaVersion":2,"mediaType":"\#(MediaType.manifest)","config":{"mediaType":"\#(MediaType.configuration)","digest":"\#(parts[0].1)","size":\#(config.count)},"layers":[{"mediaType":"\#(MediaType.layer)","digest":"\#(parts[1].1)","size":\#(layer.count)}]}"#
                    .utf8)
            let answer = try await send(.put, "/v2/\(repository)/manifests/\(tag)", manifest, Self.type)
            #expect(answer.status == 201, "\(String(decoding: answer.body, as: UTF8.self))")
            #expect(answer.headers["Docker-Content-Digest"] == "\(ContentDigest(of: manifest))")
            return manifest
        }

        static let type: HTTPHeaders = ["Content-Type": MediaType.manifest]
    }

    private static func code(_ body: [UInt8]) -> String {
        struct Answer: Decodable {
            struct Entry: Decodable { var code: String }
            var errors: [Entry]
        }
        return (try? HTTPJSON.decode(Answer.self, from: body))?.errors.first?.code ?? "none"
    }

    @Test func pushedImageIsPulledFromEveryManager() async throws {
        let folder = try TemporaryDirectory("repositories")
        let names = Names()
        let one = try Site(folder.file("one"), names)
        let two = try Site(folder.file("two"), names, others: one.images)
        let manifest = try await one.push(image: "a", tag: "1")
        let digest = ContentDigest(of: manifest)
        for site in [one, two] {
            for reference in ["1", "\(digest)"] {
                let answer = try await site.send(.get, "/v2/app/manifests/\(reference)")
                #expect(answer.status == 200 && answer.body == manifest)
                #expect(answer.headers["Content-Type"] == MediaType.manifest)
                let head = try await site.send(.head, "/v2/app/manifests/\(reference)")
                #expect(head.headers["Content-Length"] == "\(manifest.count)" && head.body.isEmpty)
            }
            let blobs = try ManifestSummary(manifest).blobs
            for blob in blobs {
                #expect(
                    try await site.send(.head, "/v2/app/blobs/\(blob.digest)").headers["Content-Length"]
                        == "\(blob.size)")
                let body = try await site.send(.get, "/v2/app/blobs/\(blob.digest)").body
                #expect("\(ContentDigest(of: body))" == blob.digest)
            }
            let part = try await site.send(.get, "/v2/app/blobs/\(blobs[1].digest)", [], ["Range": "bytes=512-1023"])
            #expect(part.status == 206 && part.body.count == 512)
            // Another repository takes over the layer, which is not sent again.
            let mount = "/v2/team/other/blobs/uploads/?mount=\(blobs[1].digest)&from=app"
            #expect(try await site.send(.post, mount).status == 201)
        }
        // A container runs it from what the registry keeps.
        let reference = try ImageReference("registry:5000/app@\(digest)")
        let image = try await ImagePull(
            reference, from: HeldContent(of: one.images), into: one.images, sharing: SharedDownloads()
        ).run()
        #expect(image.repoDigests == [reference.description])
    }

    @Test func aBlobComesInPartsAndGoesOnWhereItStopped() async throws {
        let folder = try TemporaryDirectory("repositories")
        let site = try Site(folder.file("one"), Names())
        let blob = (0..<5_000).map { UInt8(truncatingIfNeeded: $0 * 7) }
        let digest = ContentDigest(of: blob)
        let begun = try await site.send(.post, "/v2/app/blobs/uploads/")
        let place = try #require(begun.headers["Location"])
        #expect(begun.status == 202 && begun.headers["Range"] == "0-0")
        #expect(try await site.send(.patch, place, Array(blob[..<2_000]), ["Content-Range": "0-1999"]).status == 202)
        // The client has lost the answer and sends the part again.
        let again = try await site.send(.patch, place, Array(blob[..<2_000]), ["Content-Range": "0-1999"])
        #expect(again.status == 416 && again.headers["Range"] == "0-1999")
        let state = try await site.send(.get, place)
        #expect(state.status == 204 && state.headers["Range"] == "0-1999")
        #expect(try await site.send(.patch, place, Array(blob[2_000..<4_000])).status == 202)
        #expect(try await site.send(.put, place + "?digest=\(digest)", Array(blob[4_000...])).status == 201)
        #expect(try await site.send(.get, "/v2/any/blobs/\(digest)").body == blob)
        #expect(try await site.send(.get, place).status == 404)
        #expect(site.routes.uploads.count == 0)
    }

    @Test func damagedOrTooLargeUploadLeavesNothing() async throws {
        let folder = try TemporaryDirectory("repositories")
        let site = try Site(folder.file("one"), Names())
        let wrong = ContentDigest(of: [1])
        let damaged = try await site.send(.post, "/v2/app/blobs/uploads/?digest=\(wrong)", [2])
        #expect(damaged.status == 400 && Self.code(damaged.body) == "DIGEST_INVALID")
        let large = try await site.send(
            .post, "/v2/app/blobs/uploads/?digest=\(wrong)", [UInt8](repeating: 0, count: 2 << 20))
        #expect(large.status == 413 && Self.code(large.body) == "SIZE_INVALID")
        #expect(try await site.send(.get, "/v2/app/blobs/\(wrong)").status == 404)
        let cancelled = try #require(try await site.send(.post, "/v2/app/blobs/uploads/").headers["Location"])
        #expect(try await site.send(.delete, cancelled).status == 204)
        #expect(site.routes.uploads.count == 0)
        try await eventually { try Files.list(folder.file("one/incoming")).isEmpty }
        #expect(try Files.list(folder.file("one/blobs/sha256")).isEmpty)
    }

    @Test func anUploadThatFillsTheDiskFreesItAgain() async throws {
        let folder = try TestFolder()
        defer { folder.remove() }
        let disk = folder.path + "/disk"
        try Files.createDirectories(disk)
        // The store holds 1 MiB of it back.
        try await runOnThread(named: "mount") { () -> Void in
            try checked(cl_mount("tmpfs", disk, "tmpfs", 0, "size=1500k"), "mount", disk)
        }
        let site = try Site(disk + "/one", Names())
        let blob = [UInt8](repeating: 7, count: 900_000)
        let answer = try await site.send(.post, "/v2/app/blobs/uploads/?digest=\(ContentDigest(of: blob))", blob)
        #expect(answer.status == 507 && String(decoding: answer.body, as: UTF8.self).contains("no space left"))
        #expect(site.routes.uploads.count == 0)
        try await eventually { try Files.list(disk + "/one/incoming").isEmpty }
        _ = try await site.push(blob: Array(blob[..<100_000]))
    }

    @Test func uploadsAreLimitedAndDroppedAfterAnIdleHour() async throws {
        let folder = try TemporaryDirectory("repositories")
        let images = try ImageStore(directory: folder.file("one"), time: SystemTime())
        var limits = BlobUploads.Limits()
        limits.uploads = 2
        let few = BlobUploads(images, time: HandClock(), limits: limits)
        for _ in 0..<2 { _ = try await few.begin(in: "app") }
        let refusal = await #expect(throws: RepositoryError.self) { _ = try await few.begin(in: "app") }
        #expect(refusal?.status == .tooManyRequests)
        let clock = HandClock()
        let idle = BlobUploads(images, time: clock)
        _ = try await idle.begin(in: "app")
        for (minutes, count) in [(59, 1), (1, 0)] {
            try await eventually { clock.sleeping == 1 }
            clock.advance(by: .seconds(minutes * 60))
            // The watch sleeps again as long as an upload is left.
            try await eventually { clock.sleeping == count && idle.count == count }
        }
        try await eventually { try Files.list(folder.file("one/incoming")).count == 2 }
        #expect(few.count == 2)
    }

    /// A build for several platforms, and a signature.
    @Test func listsAndOtherArtifactsAreKeptWhole() async throws {
        let folder = try TemporaryDirectory("repositories")
        let names = Names()
        let site = try Site(folder.file("one"), names)
        let variants = [
            try await site.push(image: "a", tag: "amd", architecture: "amd64"),
            try await site.push(image: "b", tag: "arm", architecture: "arm64"),
        ]
        let entries = zip(variants, ["amd64", "arm64"]).map { manifest, architecture in
            #"{"mediaType":"\#(MediaType.manifest)","digest":"\#(ContentDigest(of: manifest))","size":\#(manifest.count),"platform":{"os":"linux","architecture":"\#(architecture)"}}"#
        }
        let list = Array(
            #"{"schemaVersion":2,"mediaType":"\#(MediaType.index)","manifests":[\#(entries.joined(separator: ","))]}"#
                .utf8)
        let type: HTTPHeaders = ["Content-Type": MediaType.index]
        #expect(try await site.send(.put, "/v2/app/manifests/all", list, type).status == 201)
        #expect(
            try await site.send(.put, "/v2/other/manifests/all", list, type).status == 400, "its parts are elsewhere")
        let held = try #require(await site.images.heldManifests.first { $0.digest == ContentDigest(of: list) })
        #expect(held.manifests.count == 2 && held.blobs.count == 4)

        let subject = ContentDigest(of: variants[0])
        let empty = try await site.push(blob: Array("{}".utf8))
        let signature = Array(
            #"{"schemaVersion":2,"mediaType":"\#(MediaType.manifest)","artifactType":"a/signature","config":{"mediaType":"application/vnd.oci.empty.v1+json","digest":"\#(empty)","size":2},"layers":[],"subject":{"mediaType":"\#(MediaType.manifest)","digest":"\#(subject)","size":1}}"#
                .utf8)
        let pushed = try await site.send(
            .put, "/v2/app/manifests/\(ContentDigest(of: signature))", signature, Site.type)
        #expect(pushed.status == 201 && pushed.headers["OCI-Subject"] == "\(subject)")
        let referrers = try await site.send(.get, "/v2/app/referrers/\(subject)?artifactType=a/signature")
        #expect(String(decoding: referrers.body, as: UTF8.self).contains("\(ContentDigest(of: signature))"))

        // What the registry keeps outlives a prune, until the managers let it go.
        await site.images.removeUnnamedContent()
        #expect(try await site.send(.get, "/v2/app/manifests/all").body == list)
        #expect(await site.images.holds(subject))
        #expect(try await site.images.release { _ in true })
        #expect(await site.images.heldManifests.isEmpty)
    }

    @Test func tagsAndRepositoriesAreListedInPages() async throws {
        let folder = try TemporaryDirectory("repositories")
        let site = try Site(folder.file("one"), Names())
        for tag in ["1", "2", "3"] { _ = try await site.push(image: tag, tag: tag) }
        _ = try await site.push(image: "x", to: "team/web", tag: "1")
        let all = try await site.send(.get, "/v2/app/tags/list")
        #expect(String(decoding: all.body, as: UTF8.self) == #"{"name":"app","tags":["1","2","3"]}"#)
        let page = try await site.send(.get, "/v2/app/tags/list?n=2")
        let next = try #require(page.headers["Link"])
        #expect(next == #"</v2/app/tags/list?n=2&last=2>; rel="next""#)
        let rest = try await site.send(.get, "/v2/app/tags/list?n=2&last=2")
        #expect(String(decoding: rest.body, as: UTF8.self) == #"{"name":"app","tags":["3"]}"#)
        let catalog = try await site.send(.get, "/v2/_catalog")
        #expect(String(decoding: catalog.body, as: UTF8.self) == #"{"repositories":["app","team/web"]}"#)
        #expect(try await site.send(.delete, "/v2/app/manifests/1").status == 202)
        #expect(try await site.send(.get, "/v2/app/manifests/1").status == 404)
    }

    @Test func refusalsNameTheCodeThatClientsKnow() async throws {
        let folder = try TemporaryDirectory("repositories")
        let site = try Site(folder.file("one"), Names())
        let missing = ContentDigest(of: [9])
        let manifest = Array(
            #"{"schemaVersion":2,"config":{"digest":"\#(missing)","size":1},"layers":[]}"#.utf8)
        let cases: [(HTTPMethod, String, [UInt8], Int, String)] = [
            (.get, "/v2/app/manifests/1", [], 404, "MANIFEST_UNKNOWN"),
            (.get, "/v2/app/blobs/\(missing)", [], 404, "BLOB_UNKNOWN"),
            (.get, "/v2/app/tags/list", [], 404, "NAME_UNKNOWN"),
            (.get, "/v2/Upper/tags/list", [], 400, "NAME_INVALID"),
            (.get, "/v2/a/../b/tags/list", [], 400, "NAME_INVALID"),
            (.put, "/v2/app/manifests/1", manifest, 400, "MANIFEST_BLOB_UNKNOWN"),
            (.put, "/v2/app/manifests/1", Array("{]".utf8), 400, "MANIFEST_INVALID"),
            (.put, "/v2/app/manifests/1", Array(#"{"schemaVersion":1}"#.utf8), 400, "MANIFEST_INVALID"),
            (.put, "/v2/app/manifests/-1", manifest, 400, "TAG_INVALID"),
            (.put, "/v2/app/manifests/\(missing)", manifest, 400, "DIGEST_INVALID"),
            (.put, "/v2/app/blobs/uploads/x?digest=\(missing)", [9], 404, "BLOB_UPLOAD_UNKNOWN"),
            (.post, "/v2/app/blobs/uploads/?digest=md5:1", [9], 400, "DIGEST_INVALID"),
            (.delete, "/v2/app/blobs/\(missing)", [], 405, "UNSUPPORTED"),
            (.get, "/v2/app", [], 404, "UNSUPPORTED"),
        ]
        for (method, target, body, status, code) in cases {
            let answer = try await site.send(method, target, body)
            #expect(answer.status == status && Self.code(answer.body) == code, "\(method) \(target): \(answer.status)")
        }
    }
}
