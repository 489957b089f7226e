import ContainerTestSupport
import Foundation
import HTTP
import Images
import Platform
import TestSupport
import Testing

@testable import Registry

@Suite struct DistributionTests {
    private static let digest = "sha256:" + String(repeating: "0a", count: 32)

    @Test func pathsAreTakenApartFromTheirEnd() {
        #expect(DistributionCall("/v2/")?.subject == .version)
        #expect(DistributionCall("/v2")?.subject == .version)
        let manifest = DistributionCall("/v2/team/manifests/web/manifests/1")
        #expect(manifest?.name == "team/manifests/web" && manifest?.subject == .manifest("1"))
        let blob = DistributionCall("/v2/localhost%3A5000/web/blobs/\(Self.digest)")
        #expect(blob?.name == "localhost:5000/web" && blob?.subject == .blob(Self.digest))
        #expect(DistributionCall("/v2/web/tags/list")?.subject == .tags)
        #expect(DistributionCall("/v2/web/blobs/1")?.subject == .blob("1"), "the routes refuse the digest")
        for path in [
            "", "/", "/v1/web/manifests/1", "/v2/manifests/1", "/v2/web/blobs/../../x",
            "/v2/web/manifests/", "/v2/web/other/1", "/v2/%FF/manifests/1",
            "/v2/" + String(repeating: "a/", count: 2000) + "manifests/1",
        ] { #expect(DistributionCall(path) == nil, "\(path.prefix(80))") }
    }

    @Test func rangesAreReadAsTheRFCSays() {
        let cases: [(String, Range<Int>?)] = [
            ("bytes=0-0", 0..<1), ("bytes=4-", 4..<10), ("bytes=4-99", 4..<10), ("bytes=-3", 7..<10),
            ("bytes=-99", 0..<10),
            ("bytes=10-", nil), ("bytes=-0", nil), ("bytes=0-\(Int.max)", 0..<10),
        ]
        for (text, range) in cases { #expect(ByteRange(text)?.range(of: 10) == range, "\(text)") }
        for text in ["", "bytes=", "bytes=-", "bytes=5-4", "bytes=0-1,3-4", "bytes=a-", "items=0-1", "bytes=+1-2"] {
            #expect(ByteRange(text) == nil, "\(text)")
        }
        #expect(ByteRange("bytes=99999999999999999999-") == nil)
    }

    @Test(.enabled(if: canRunContainers)) func anImageIsReadThroughTheAPI() async throws {
        let folder = try TestFolder()
        defer { folder.remove() }
        let store = try ImageStore(directory: folder.path + "/images", time: SystemTime())
        _ = try await store.load(archive: TestImage.archive.get())
        let routes = DistributionRoutes(images: store)
        func answer(_ method: HTTPMethod, _ path: String, range: String? = nil) async throws -> HTTPResponse {
            var request = HTTPRequest(method, path)
            request.headers["Range"] = range
            return try await routes.respond(to: request)
        }
        let manifest = try await answer(.get, "/v2/martlet/test/manifests/1")
        let bytes = try await manifest.body.collect(upTo: 1 << 20)
        let digest = try #require(manifest.headers["Docker-Content-Digest"])
        #expect(digest == "sha256:" + Digest.hex(Digest.sha256(bytes)))
        let again = try await answer(.get, "/v2/any/name/manifests/\(digest)")
        #expect(try await again.body.collect(upTo: 1 << 20) == bytes)
        #expect(try await answer(.head, "/v2/martlet/test/manifests/1").headers["Content-Length"] == "\(bytes.count)")

        let layer = try #require(try StoredManifest(bytes).layers.first)
        let path = "/v2/martlet/test/blobs/\(layer.digest)"
        let whole = try await answer(.get, path).body.collect(upTo: 64 << 20)
        #expect(Int64(whole.count) == layer.size && "sha256:" + Digest.hex(Digest.sha256(whole)) == "\(layer.digest)")
        let part = try await answer(.get, path, range: "bytes=1000-")
        #expect(part.status == .partialContent)
        #expect(part.headers["Content-Range"] == "bytes 1000-\(whole.count - 1)/\(whole.count)")
        #expect(try await part.body.collect(upTo: 64 << 20) == Array(whole[1000...]))

        let wrong: [(HTTPMethod, String, String?, HTTPStatus)] = [
            (.get, path, "bytes=\(whole.count)-", .rangeNotSatisfiable), (.put, path, nil, .methodNotAllowed),
            (.get, "/v2/martlet/test/blobs/\(Self.digest)", nil, .notFound),
            (.get, "/v2/martlet/test/manifests/2", nil, .notFound),
            (.get, "/v2/martlet/test/tags/list", nil, .notFound),
        ]
        for (method, path, range, status) in wrong {
            do {
                _ = try await answer(method, path, range: range)
                Issue.record("\(method) \(path) is answered")
            } catch { #expect(HTTPError(describing: error).status == status, "\(path)") }
        }
    }
}
