import Curl
import Synchronization

/// A registry as a source of images, its mirrors before it.
struct RegistrySource: ImageSource {
    static let manifestTypes = [
        MediaType.index, MediaType.dockerManifestList, MediaType.manifest, MediaType.dockerManifest,
    ]

    /// Of one repository, as the registry calls it.
    let repository: String
    /// The registry's own is the last.
    let clients: [RegistryClient]
    let silentMirrors: SilentMirrors
    let notice: @Sendable (String) -> Void

    func manifest(_ reference: ImageReference) async throws -> FetchedManifest {
        try await first { client in
            let response = try await client.get(
                "/v2/\(repository)/manifests/\(reference.manifestName)", scope: .pull(repository),
                accept: Self.manifestTypes)
            switch response.status {
            case 200 where response.body.first(where: { $0 > UInt8(ascii: " ") }) == UInt8(ascii: "<"):
                // The digest of a maintenance page would count as a new build.
                throw ImageError(
                    .unavailable, "\(reference) cannot be pulled: \(client.endpoint.name) responds with a web page")
            case 200: break
            case 404:
                throw ImageError(
                    .notFound,
                    "manifest for \(reference) not found: \(client.endpoint.name) responds: \(response.failureText)")
            case 401, 403:
                let advice =
                    client.credentials == nil
                    ? "it does not exist, or needs a login: \(client.endpoint.loginAdvice)"
                    : "it does not exist, or this user may not read it"
                throw ImageError(
                    .denied,
                    "pull access denied for \(reference.familiarName), \(advice). \(client.endpoint.name) responds: \(response.failureText)"
                )
            default: throw client.failure(response, "\(reference) cannot be pulled")
            }
            return FetchedManifest(bytes: response.body, mediaType: response["content-type"])
        }
    }

    /// Sends a `HEAD`, which Docker Hub does not count against its limit of pulls.
    func digest(of reference: ImageReference) async throws -> ContentDigest? {
        do {
            return try await first { client in
                let address = try await client.address("/v2/\(repository)/manifests/\(reference.manifestName)")
                var request = TransferRequest(method: .head, address: address)
                request.headers = [("Accept", Self.manifestTypes.joined(separator: ", "))]
                let response = try await client.send(request, scope: .pull(repository))
                switch response.status {
                case 200: return response["docker-content-digest"].flatMap { ContentDigest($0) }
                // The server does not implement HEAD.
                case 400, 405, 501: return nil
                default: throw client.failure(response, "\(reference) cannot be pulled")
                }
            }
        } catch let error as ImageError where error.code == .notFound || error.code == .denied {
            // The answer to a HEAD has no body. A GET brings the registry's explanation.
            return nil
        }
    }

    func blob(
        _ digest: ContentDigest, size: Int64, from offset: Int64,
        into sink: @escaping @Sendable (UnsafeRawBufferPointer) throws -> Void
    ) async throws {
        let hasBegun = Atomic(false)
        let isFinal: @Sendable () -> Bool = { hasBegun.load(ordering: .relaxed) }
        try await first(unless: isFinal) { client in
            var request = TransferRequest(address: try await client.address("/v2/\(repository)/blobs/\(digest)"))
            if offset > 0 { request.headers = [("Range", "bytes=\(offset)-")] }
            request.sink = { response in
                hasBegun.store(true, ordering: .relaxed)
                return try Self.sink(from: offset, response, into: sink)
            }
            let response = try await client.send(request, scope: .pull(repository))
            guard response.isSuccess else {
                throw client.failure(response, "layer \(digest) of \(repository) cannot be pulled")
            }
        }
    }

    /// Passes on what follows `offset`, also where the server sends all from the beginning.
    private static func sink(
        from offset: Int64, _ response: TransferResponse, into sink: @escaping TransferRequest.Sink
    ) throws -> TransferRequest.Sink {
        if response.status == 206 {
            guard response["content-range"]?.hasPrefix("bytes \(offset)-") ?? true else {
                throw ImageError(
                    .unavailable, "\(response.address.authority) sends another part of a layer than it was asked for")
            }
            return sink
        }
        guard offset > 0 else { return sink }
        let surplus = Atomic(offset)
        return { bytes in
            let skipped = min(surplus.load(ordering: .relaxed), Int64(bytes.count))
            surplus.subtract(skipped, ordering: .relaxed)
            if skipped < bytes.count { try sink(UnsafeRawBufferPointer(rebasing: bytes[Int(skipped)...])) }
        }
    }

    /// The result of the first place of the registry that has the content. A mirror's failure is not the user's.
    private func first<Value: Sendable>(
        unless isFinal: @Sendable () -> Bool = { false }, _ body: @Sendable (RegistryClient) async throws -> Value
    ) async throws -> Value {
        guard let registry = clients.last else { throw ImageError(.invalid, "\(repository) has no registry") }
        var silent: [RegistryClient] = []
        for client in clients.dropLast() {
            if silentMirrors.contains(client.endpoint) {
                silent.append(client)
                continue
            }
            let start = silentMirrors.now
            do {
                return try await body(client)
            } catch let error as ImageError where !isFinal() {
                silentMirrors.note(error, of: client.endpoint, since: start)
                notice("\(error). Trying the next")
            }
        }
        do {
            return try await body(registry)
        } catch let error as ImageError where error.isOfTheMoment && !isFinal() {
            // Some nodes reach nothing but their mirrors.
            for client in silent {
                do {
                    let value = try await body(client)
                    silentMirrors.forget(client.endpoint)
                    return value
                } catch let failure as ImageError {
                    if isFinal() { throw failure }
                }
            }
            throw error
        }
    }
}
