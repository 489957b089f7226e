import APIClient
import HTTP
import Model
import Platform

/// A file or folder of a project as the only layer of an image.
struct ProjectArchive {
    /// Bytes of the archive of one mount.
    static let limit = 64 << 20

    /// Absolute, and without links.
    let path: String
    /// Whether it is the first content of a volume. The top of the layer is then the folder itself, and private files stay private.
    var isSeed = false

    var lastPart: String { path.split(byte: "/").last.map(String.init) ?? "" }

    /// The name of its image, which changes with the content and with nothing else. Nil if the archive is larger than `limit`.
    func name() async throws -> String? {
        var hasher = Digest.SHA256Hasher()
        var size = 0
        for try await piece in body(time: 0) {
            size += piece.count
            guard size <= Self.limit else { return nil }
            hasher.update(piece)
        }
        return "\(PinnedImage.projectFiles):\(Digest.hex(hasher.finish().prefix(12)))"
    }

    /// The files belong to root, so that the user of this machine does not matter. Those of a read-only mount are readable by all.
    func body(time: Int64) -> HTTPBody {
        let isWhole = isSeed && Files.isDirectory(path)
        return TarProcess.pack([
            "--format=gnu", "--sort=name", "--mtime=@\(time)", "--owner=0", "--group=0", "--numeric-owner",
            isSeed ? "--mode=u+rwX,go-w,a-s" : "--mode=a=rX,u+w",
            "--hard-dereference", "--exclude=.git", "-C", isWhole ? path : Files.parent(of: path), "--no-unquote", "--",
            isWhole ? "." : lastPart,
        ])
    }
}
