import Curl
import Platform

/// Brings an image of this node into a repository of a registry: what is missing there, several layers at once, and its
/// manifest at last.
struct ImagePush: Sendable {
    /// Layers that go out at once.
    private static let width = 4

    let manifest: StoredManifest
    let content: ContentStore
    let target: ImageReference
    let client: RegistryClient
    /// Other repositories of the same registry that the image came from.
    let others: [String]

    func run(progress: @escaping @Sendable (PushEvent) -> Void) async throws {
        let scope = RegistryClient.Scope.push(target.path, mounting: others)
        var seen: Set<ContentDigest> = []
        let layers = manifest.layers.filter { seen.insert($0.digest).inserted }
        for layer in layers { progress(.layer(layer.digest, .waits)) }
        let gate = Gate(width: Self.width)
        try await withThrowingTaskGroup(of: Void.self) { group in
            for blob in layers + [manifest.config] {
                let upload = BlobUpload(
                    blob: blob, path: content.path(blob.digest), repository: target.path, others: others,
                    client: client,
                    scope: scope)
                let isLayer = blob.digest != manifest.config.digest
                group.addTask {
                    await gate.enter()
                    defer { gate.leave() }
                    try Task.checkCancellation()
                    try await upload.run { if isLayer { progress(.layer(blob.digest, $0)) } }
                }
            }
            try await group.waitForAll()
        }
        try await tag(scope)
        progress(.tagged(target.manifestName, manifest.digest, size: manifest.bytes.count))
    }

    private func tag(_ scope: RegistryClient.Scope) async throws {
        let address = try await client.address("/v2/\(target.path)/manifests/\(target.manifestName)")
        var request = TransferRequest(method: .put, address: address, body: .bytes(manifest.bytes))
        request.headers = [("Content-Type", manifest.mediaType)]
        let response = try await client.send(request, scope: scope)
        guard response.isSuccess else { throw client.failure(response, "\(target) cannot be pushed") }
    }
}
