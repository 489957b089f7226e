import APIClient
import Glibc
import HTTP
import Model
import Platform

/// A file or directory of a project as the only layer of an image.
///
/// The owner and the group of the project's directory become root, so that the user of this machine does not matter.
/// Files of other owners keep their owner and mode. Setuid and setgid bits are removed.
struct ProjectArchive {
    /// Bytes of the archive of one mount.
    static let limit = 64 << 20

    /// Absolute, and without links.
    let path: String
    /// Whether it is the first content of a volume. The top of the layer is then the directory itself, and files keep
    /// their modes. Otherwise the files of the project's owner are readable by all.
    let isSeed: Bool
    private let owner: (user: Int, group: Int)

    /// - Parameter project: the directory of the project.
    init(path: String, isSeed: Bool = false, project: String) {
        self.path = path
        self.isSeed = isSeed
        var status = stat()
        owner = stat(project, &status) == 0 ? (Int(status.st_uid), Int(status.st_gid)) : (Int(getuid()), Int(getgid()))
    }

    var lastPart: String { path.split(byte: "/").last.map(String.init) ?? "" }

    /// The name of its image, which changes with the content, the owners and the modes. Nil if the archive is larger
    /// than `limit`.
    func name() async throws -> String? {
        guard var archive = try await pack(time: 0) else { return nil }
        TarHeader.changeAll(in: &archive) { header in
            normalize(&header)
            // The umask of a checkout decides whether the owner's group may write.
            if header.user == 0, header.group == 0 { header.mode &= ~0o020 }
        }
        // Unlike any `legacyName`, which does not tell which owners an image has.
        return Self.name(of: archive + [2])
    }

    /// The name that version 0.5.0 gave its image. That version made root the owner of all files, and let only the
    /// owner write.
    func legacyName() async throws -> String? {
        let options = ["--owner=0", "--group=0", isSeed ? "--mode=u+rwX,go-w,a-s" : "--mode=a=rX,u+w"]
        return try await pack(time: 0, options).map(Self.name)
    }

    /// Whether it has owners or write permissions that the image with its `legacyName` lacks.
    func differsFromLegacy() async throws -> Bool {
        var (archive, differs) = (try await pack(time: 0) ?? [], false)
        TarHeader.changeAll(in: &archive) { header in
            normalize(&header)
            if header.user != 0 || header.group != 0 || header.mode & 0o002 != 0 { differs = true }
        }
        return differs
    }

    /// - Parameter time: the modification time of all files, in seconds.
    func bytes(time: Int64) async throws -> [UInt8] {
        guard var archive = try await pack(time: time) else {
            throw Failure("\(path) has grown to more than \(Self.limit >> 20) MiB during the deployment")
        }
        TarHeader.changeAll(in: &archive, normalize)
        return archive
    }

    private func normalize(_ header: inout TarHeader) {
        header.mode &= 0o1777
        if header.isLink {
            (header.user, header.group, header.mode) = (0, 0, 0o755)
        } else if header.user == owner.user {
            let runs = header.isDirectory || header.mode & 0o111 != 0
            header.mode = isSeed ? header.mode | (runs ? 0o700 : 0o600) : runs ? 0o755 : 0o644
            header.user = 0
            if header.group == owner.group || !isSeed { header.group = 0 }
        }
    }

    /// Nil if it is larger than `limit`.
    private func pack(time: Int64, _ options: [String] = []) async throws -> [UInt8]? {
        let isWhole = isSeed && Files.isDirectory(path)
        let body = TarProcess.pack(
            ["--format=gnu", "--sort=name", "--mtime=@\(time)", "--numeric-owner"] + options + [
                "--hard-dereference", "--exclude=.git", "-C", isWhole ? path : Files.parent(of: path), "--no-unquote",
                "--",
                isWhole ? "." : lastPart,
            ])
        var archive: [UInt8] = []
        for try await chunk in body {
            guard archive.count + chunk.count <= Self.limit else { return nil }
            archive += chunk
        }
        return archive
    }

    private static func name(of archive: [UInt8]) -> String {
        "\(PinnedImage.projectFiles):\(Digest.hex(Digest.sha256(archive).prefix(12)))"
    }
}
