import Glibc
import Images
import Platform

extension ContentStore {
    /// Stores what a step has written as a layer; nil if it has changed nothing. Call it within `ImageStore.receiving`. Blocks.
    ///
    /// - Parameters:
    ///   - hidden: a directory that the layer says nothing of, nor of those above it.
    ///   - stubs: files and directories that are left out as long as they are empty.
    func storeLayer(
        _ upper: String, over lower: LayerDirectories?, without hidden: [[CChar]] = [],
        stubs: Set<[[CChar]]> = [], limit: Int64, subject: String
    ) throws -> ImageStore.StepLayer? {
        let writer = try makeWriter(limit: limit, subject: subject)
        let count = try LayerArchive.write(upper: upper, over: lower, without: hidden, stubs: stubs) { bytes in
            try bytes.withUnsafeBytes { try writer.write($0) }
        }
        guard count > 0 else { return nil }
        let blob = try writer.finish()
        try commit(blob)
        return .init(diffID: blob.digest, blob: blob.digest)
    }
}
