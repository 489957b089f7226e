import Curl
import Platform

/// Brings one blob into a repository of a registry (OCI distribution spec, pushing blobs).
struct BlobUpload: Sendable {
    private enum Limits {
        /// So much goes in a single request: a second one would only cost time.
        static let single: Int64 = 1 << 20
        /// Pieces for a registry behind a proxy that refuses large bodies.
        static let piece: Int64 = 32 << 20
        /// Uploads that are begun for one blob.
        static let attempts = 5
        /// How long a registry may take to store a layer that has come in.
        static let patience = Duration.seconds(300)
    }

    let blob: ContentDescriptor
    /// The blob's file.
    let path: String
    let repository: String
    /// Other repositories of the registry that have it.
    let others: [String]
    let client: RegistryClient
    let scope: RegistryClient.Scope

    func run(_ report: @escaping @Sendable (PushEvent.Layer) -> Void) async throws {
        if try await isThere() { return report(.isThere) }
        var place: WebAddress?
        for other in others where place == nil {
            let response = try await begin([("mount", "\(blob.digest)"), ("from", other)])
            if response.status == 201 { return report(.mounted(from: other)) }
            // Without the right to mount, an upload has begun instead.
            if response.status == 202 { place = try await self.place(response) }
        }
        for attempt in 1...Limits.attempts {
            do {
                // The last attempt may have succeeded although its answer was lost.
                if attempt > 1, try await isThere() { return report(.finished) }
                let place = try await place == nil ? begin() : place
                guard let place else { break }
                try await send(to: place, report)
                return report(.finished)
            } catch let error as ImageError where error.code == .interrupted && attempt < Limits.attempts {
                place = nil
                try await client.time.sleep(for: .seconds(attempt))
            }
        }
    }

    private func isThere() async throws -> Bool {
        let address = try await client.address("/v2/\(repository)/blobs/\(blob.digest)")
        let response = try await client.send(TransferRequest(method: .head, address: address), scope: scope)
        // What else it says, the upload will say with a reason: an answer to HEAD has no body.
        return response.status == 200
    }

    private func begin(_ query: [(name: String, value: String)]) async throws -> TransferResponse {
        let address = try await client.address("/v2/\(repository)/blobs/uploads/", query: query)
        return try await client.send(TransferRequest(method: .post, address: address), scope: scope)
    }

    private func begin() async throws -> WebAddress {
        let response = try await begin([])
        guard response.status == 202 else { throw client.failure(response, subject) }
        return try await place(response)
    }

    /// Where the upload goes on: relative to the server that answered, which a redirect may have led to.
    private func place(_ response: TransferResponse) async throws -> WebAddress {
        guard let location = response["location"] else {
            throw ImageError(.unavailable, "\(client.endpoint.name) does not say where to send layer \(blob.digest)")
        }
        return try await client.resolve(location, from: response.address)
    }

    private func send(to start: WebAddress, _ report: @escaping @Sendable (PushEvent.Layer) -> Void) async throws {
        report(.uploading(done: 0, of: blob.size))
        if blob.size <= Limits.single {
            return try await finish(at: start, with: .file(path: path, offset: 0, length: blob.size))
        }
        var (place, offset, piece) = (start, Int64(0), blob.size)
        var schedule = RetrySchedule()
        while offset < blob.size {
            let (begin, length) = (offset, min(piece, blob.size - offset))
            var request = TransferRequest(method: .patch, address: place)
            request.body = .file(path: path, offset: begin, length: length)
            request.headers = [("Content-Type", "application/octet-stream")]
            if length < blob.size { request.headers.append(("Content-Range", "\(begin)-\(begin + length - 1)")) }
            request.patience = Limits.patience
            request.isRepeatable = false
            request.onSent = { report(.uploading(done: begin + $0, of: blob.size)) }
            do {
                let response = try await client.send(request, scope: scope)
                if response.status == 413, piece > Limits.piece {
                    piece = Limits.piece
                    continue
                }
                guard (200...299).contains(response.status) else { throw failure(response) }
                place = try await self.place(response)
                offset += length
            } catch let error as ImageError where error.code == .interrupted {
                guard let wait = schedule.wait() else { throw error }
                try await client.time.sleep(for: wait)
                (place, offset) = try await resume(place)
                if offset > begin { schedule = RetrySchedule() }
            }
        }
        try await finish(at: place, with: .none)
    }

    /// How much of an interrupted upload has arrived.
    private func resume(_ place: WebAddress) async throws -> (WebAddress, Int64) {
        let response = try await client.send(TransferRequest(address: place), scope: scope)
        guard response.isSuccess, let last = response["range"]?.split(byte: "-").last.flatMap({ Int64($0) }),
            (0..<blob.size).contains(last)
        else { throw ImageError(.interrupted, "\(client.endpoint.name) has lost the upload of layer \(blob.digest)") }
        // An empty upload has the range 0-0 too, as one of a single byte: the first byte is sent again then.
        return (response["location"] == nil ? place : try await self.place(response), last == 0 ? 0 : last + 1)
    }

    private func finish(at place: WebAddress, with body: TransferRequest.Body) async throws {
        guard let address = place.adding(query: [("digest", "\(blob.digest)")]) else {
            throw ImageError(
                .unavailable, "\(client.endpoint.name) returned no valid upload location for layer \(blob.digest)")
        }
        var request = TransferRequest(method: .put, address: address, body: body)
        request.headers = [("Content-Type", "application/octet-stream")]
        request.patience = Limits.patience
        request.isRepeatable = false
        let response = try await client.send(request, scope: scope)
        guard response.status == 201 || response.status == 204 else { throw failure(response) }
    }

    private var subject: String { "layer \(blob.digest) cannot be pushed to \(repository)" }

    private func failure(_ response: TransferResponse) -> ImageError {
        let failure = client.failure(response, subject)
        // What a server in trouble has taken in is asked for before more is sent. One with a full disk (507) stays so.
        return response.status >= 500 && response.status != 507 ? ImageError(.interrupted, failure.message) : failure
    }
}
