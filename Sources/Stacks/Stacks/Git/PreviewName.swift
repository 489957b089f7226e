package import Model
import Platform

/// Names the preview of a branch.
package enum PreviewName {
    /// Bytes of the branch in the name. Services add their own names, and all must fit into a DNS label.
    private static let limit = 20

    /// `shop-pr-new-cart`. A branch that had to be changed to fit gets a short digest, so that two branches have two previews.
    package static func make(of stack: String, branch: String) -> String {
        let words = [UInt8](Array(branch.lowercased().utf8).split { !$0.isAlphanumeric }.joined(separator: "-".utf8))
        let plain = String(decoding: words.prefix(limit), as: UTF8.self)
        guard plain != branch else { return "\(stack)-pr-\(plain)" }
        let start = plain.prefix(limit - 7).split(byte: "-").map { $0 + "-" }.joined()
        return "\(stack)-pr-\(start)\(Digest.hex(Digest.sha256(branch).prefix(3)))"
    }
}

extension StackRelease {
    /// Whether it is a release of a preview of that stack.
    package func isPreview(of parent: String) -> Bool {
        source?.branch.map { PreviewName.make(of: parent, branch: $0) } == stack
    }
}
