import ContainerTestSupport
import DockerAPI
import HTTP
import Platform
import Testing

@testable import Images

/// Images behind a redirect to another registry, and behind nested indexes.
extension ImagePullTests {
    /// A registry that gives everybody a token for `team/web`. `registry` redirects `web` to that name, and all else to the same path.
    private func redirectTarget() throws -> MockRegistry {
        let target = try MockRegistry()
        let host = target.host
        target.intercept { request in
            if request.path == "/token" {
                let isPublic = request.query["scope"] == "repository:team/web:pull"
                return HTTPResponse(body: HTTPBody(isPublic ? #"{"token":"public"}"# : #"{"token":"none"}"#))
            }
            guard request.headers["Authorization"] != "Bearer public" else { return nil }
            let name = request.path.hasPrefix("/v2/team/web/") ? "team/web" : "private"
            let challenge = #"Bearer realm="http://\#(host)/token",scope="repository:\#(name):pull""#
            return MockRegistry.error(.unauthorized, "UNAUTHORIZED", "no token", ["WWW-Authenticate": challenge])
        }
        registry.intercept { request in
            let path = request.path.hasPrefix("/v2/web/") ? "/v2/team/\(request.path.dropFirst(4))" : request.path
            return HTTPResponse(HTTPStatus(307), headers: ["Location": "http://\(host)\(path)"])
        }
        return target
    }

    @Test func publicImageIsPulledThroughARedirectWithoutTheUsersCredentials() async throws {
        let target = try redirectTarget()
        target.add("team/web", tag: "1", layers: layers(2))
        let credentials = RegistryCredentials(username: "u", password: "p", server: registry.host)
        try await withStore { store, _ in
            let reference = try ImageReference("\(registry.host)/web:1")
            let image = try await registries.pull(reference, credentials, into: store)
            #expect(image.layers.count == 2 && image.tags == ["\(registry.host)/web:1"])
            #expect(target.requests("/token").count == 1)
            let message = await failure { try await pull("private:1", into: store) }
            #expect(message.contains("pull a private image by its name at \(target.host)"), "\(message)")
        }
        await #expect(throws: ImageError.self) { try await registries.login(credentials) }
        #expect(target.requests("/token").allSatisfy { $0.authorization == nil && !$0.target.contains("account") })
        #expect(target.requests("/v2/").allSatisfy { $0.authorization?.hasPrefix("Bearer ") ?? true })
        #expect(registry.requests("/v2/").allSatisfy { $0.authorization == nil })
    }

    private func entry(_ digest: String, type: String = MediaType.index, architecture: String? = nil) -> String {
        let platform = architecture.map { #","platform":{"os":"linux","architecture":"\#($0)"}"# } ?? ""
        return #"{"mediaType":"\#(type)","size":500,"digest":"\#(digest)"\#(platform)}"#
    }

    private func addIndex(_ entries: [String], tag: String? = nil) -> String {
        let text = #"{"schemaVersion":2,"manifests":[\#(entries.joined(separator: ","))]}"#
        return registry.add(manifest: text, type: MediaType.index, "web", tag: tag)
    }

    @Test func nestedIndexesAreFollowedAndKeptForOtherNodes() async throws {
        let intel = registry.add("web", tag: nil, layers: layers(1), architecture: "amd64")
        let arm = registry.add("web", tag: nil, layers: layers(2), architecture: "arm64")
        let inner = addIndex([entry(intel, type: MediaType.manifest, architecture: "amd64")])
        let middle = addIndex([entry(inner)])
        let armIndex = addIndex([entry(arm, type: MediaType.manifest)])
        let outer = addIndex([entry(armIndex, architecture: "arm64"), entry(middle)], tag: "1")
        let reference = try ImageReference("\(registry.host)/web@\(outer)")
        try await withStore { store, _ in
            let image = try await pull("web:1", "linux/amd64", into: store)
            #expect(image.layers.count == 1 && image.repoDigests == ["\(registry.host)/web@\(outer)"])
            #expect(Set((image.nestedLists ?? []).map(\.description)) == [inner, middle])
            #expect(registry.requests(armIndex).isEmpty, "the index of another platform is not fetched")
            await store.removeUnnamedContent()
            #expect(try await store.image(named: "\(registry.host)/web@\(inner)").id == image.id)
            try await withStore { other, _ in
                let copy = ImagePull(
                    reference, platform: try ImagePlatform("linux/amd64"), from: HeldContent(of: store), into: other,
                    sharing: SharedDownloads())
                let copied = try await copy.run()
                #expect(copied.id == image.id)
            }
        }
        let description = try await registries.describe(reference)
        let variants = try await registries.variants(of: reference, for: ["arm64", "amd64"], nil)
        #expect(description.nodeArchitectures == ["amd64", "arm64"])
        #expect(variants == [arm, intel])
    }

    @Test func tooManyNestedIndexesAreRefused() async throws {
        var digest = addIndex([])
        for _ in 0..<32 { digest = addIndex([entry(digest)]) }
        _ = addIndex([entry(digest)], tag: "1")
        try await withStore { store, _ in
            let message = await failure { try await pull("web:1", into: store) }
            #expect(message.contains("more than 32 nested indexes"), "\(message)")
        }
    }
}
