import Platform

/// Layers of images, unpacked on top of each other.
extension ImageStore {
    /// Unpacks one layer of an image that comes in as soon as its blob is there, so that `adopt` has less to do. The layers below must have
    /// been unpacked before.
    ///
    /// - Parameter diffIDs: of the image's uncompressed layers, the lowest first.
    public func unpack(layer number: Int, of diffIDs: [ContentDigest], from blob: ContentDigest) async throws {
        guard diffIDs.indices.contains(number) else { throw ImageError(.invalid, "there is no layer \(number + 1)") }
        _ = try await unpack(number, of: LayerChain(Array(diffIDs[...number])), from: blob, image: nil)
    }

    /// Answers the bytes of the layer's files.
    func unpack(
        _ number: Int, of chain: LayerChain, from blob: ContentDigest, image: ContentDigest?
    ) async throws -> Int64 {
        let id = chain.ids[number]
        // Another image may have it from a blob that is damaged: then this one tries by itself.
        while let running = unpacking[id] {
            if let bytes = try? await running.value { return bytes }
            if unpacking[id] == running { unpacking[id] = nil }
        }
        let (content, layers) = (content, layers)
        let subject = "layer \(number + 1)" + (image.map { " of image \($0)" } ?? "")
        // Others wait for it too: it goes on if this caller is cancelled.
        let task = Task {
            try await Self.onThread("\(subject) cannot be unpacked") {
                guard content.contains(blob) else {
                    throw ImageError(.notFound, "\(subject) is missing: no blob \(blob)")
                }
                do {
                    return try layers.unpack(number, of: chain, blob: content.path(blob), subject: subject)
                } catch let error as ImageError where error.code == .corrupt {
                    // The next attempt must fetch it again.
                    if !content.isWhole(blob) { try Files.unlink(content.path(blob)) }
                    throw error
                }
            }
        }
        unpacking[id] = task
        defer { if unpacking[id] == task { unpacking[id] = nil } }
        return try await task.value
    }

    /// Where the image's unpacked layers are, for an overlay mount. Unpacks them if an earlier version of this program stored the image.
    public func mountableLayers(of image: Image) async throws -> LayerDirectories {
        try await receiving {
            let (layers, chain) = (layers, LayerChain(image.layers))
            let missing = try await Self.onThread("the layers of image \(image.id) cannot be read") {
                chain.ids.indices.filter { !layers.contains(chain.ids[$0]) }
            }
            if !missing.isEmpty, let record = index.images[image.id] {
                for number in missing {
                    _ = try await unpack(number, of: chain, from: record.blobs[number], image: image.id)
                }
            }
            return try await Self.onThread("image \(image.id) cannot be mounted") { [self] in try self.layers(of: image)
            }
        }
    }

    /// Where the image's unpacked layers are.
    public nonisolated func layers(of image: Image) throws -> LayerDirectories {
        LayerDirectories(base: layers.directory, links: try LayerChain(image.layers).ids.map(layers.link))
    }
}
