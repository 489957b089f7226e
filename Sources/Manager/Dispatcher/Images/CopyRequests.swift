import Model

/// Since when nodes have been asked for copies that they do not have yet. A node with a full disk never makes its copy. Pure.
struct CopyRequests {
    /// How long a node may take until another one is asked as well.
    static let patience: Duration = .seconds(300)

    private var since: [ImageCopies.Copy: Duration] = [:]

    /// Notes the copies that a plan asks for, and forgets all others.
    mutating func note(_ plan: [String: [ServiceImage]], _ directory: ImageDirectory, at now: Duration) {
        var open: [ImageCopies.Copy: Duration] = [:]
        for (node, images) in plan {
            for image in images
            where !(image.isPushed == true ? directory.keeps(node, image.digest) : directory.has(node, image.digest)) {
                let copy = ImageCopies.Copy(nodeID: node, digest: image.digest)
                open[copy] = since[copy] ?? now
            }
        }
        since = open
    }

    func overdue(at now: Duration) -> Set<ImageCopies.Copy> {
        Set(since.filter { now - $0.value >= Self.patience }.keys)
    }
}
