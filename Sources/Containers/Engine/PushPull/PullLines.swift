import Images

extension ProgressFeed {
    /// Tells of a pull in docker's words.
    func put(_ event: PullEvent, of reference: ImageReference) {
        switch event {
        case .found:
            let name = reference.digest?.description ?? reference.tag ?? "latest"
            put(ProgressLine("Pulling from \(reference.repositoryPath)", id: name))
        case .notice(let text): put(ProgressLine(text))
        case .layer(let digest, let state):
            let id = String(digest.hex.prefix(12))
            switch state {
            case .isHere: put(ProgressLine("Already exists", id: id))
            case .waits: put(ProgressLine("Pulling fs layer", id: id))
            case .downloading(let done, let total): put(ProgressLine("Downloading", id: id, done, of: total))
            case .downloaded: put(ProgressLine("Download complete", id: id))
            case .unpacking: put(ProgressLine("Extracting", id: id))
            case .finished: put(ProgressLine("Pull complete", id: id))
            }
        }
    }

    /// The same for a push.
    func put(_ event: PushEvent) {
        switch event {
        case .notice(let text): put(ProgressLine(text))
        case .tagged(let tag, let digest, let size):
            put(ProgressLine("\(tag): digest: \(digest) size: \(size)"))
            put(PushedManifest(aux: .init(tag: tag, digest: digest.description, size: size)))
        case .layer(let digest, let state):
            let id = String(digest.hex.prefix(12))
            switch state {
            case .waits: put(ProgressLine("Preparing", id: id))
            case .isThere: put(ProgressLine("Layer already exists", id: id))
            case .mounted(let repository): put(ProgressLine("Mounted from \(repository)", id: id))
            case .uploading(let done, let total): put(ProgressLine("Pushing", id: id, done, of: total))
            case .finished: put(ProgressLine("Pushed", id: id))
            }
        }
    }
}

/// The pushed manifest, for programs that read the output of `docker push`.
private struct PushedManifest: Encodable {
    struct Manifest: Encodable {
        var tag: String
        var digest: String
        var size: Int

        enum CodingKeys: String, CodingKey {
            case tag = "Tag"
            case digest = "Digest"
            case size = "Size"
        }
    }

    var progressDetail = ProgressLine.Detail()
    var aux: Manifest
}

extension ImageReference {
    /// The repository without Docker Hub's name, as docker shows where an image is pulled from.
    fileprivate var repositoryPath: String { domain == "docker.io" ? path : familiarName }
}
