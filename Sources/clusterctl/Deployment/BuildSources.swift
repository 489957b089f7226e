import Compose
import DockerAPI
import Dockerfile
import Glibc
import Platform

/// The inputs of a build on this machine: its settings, its Dockerfile, and the files that it reads from its contexts.
///
/// Their fingerprint is `CONTENT.METADATA`. The first digest is the same for every checkout. The second covers the
/// inodes and times of the files, so that a directory which nobody has touched since the build is not read again.
struct BuildSources {
    private struct File {
        /// The context's name and the path in it.
        let name: [UInt8]
        /// Absolute, with a NUL at the end.
        let path: [CChar]
        let status: stat

        var type: mode_t { status.st_mode & S_IFMT }
    }

    private static let dockerfileBytes = 2 << 20

    private var settings: [String]
    private var files: [File] = []

    /// Lists the files. A context at an address counts only by that address, and secrets do not count, as in the build
    /// cache.
    init(_ build: StackBuild) throws {
        let pairs = { (values: [String: String]) in values.map { "\($0.key)=\($0.value)" }.sorted() + [""] }
        settings = [build.target ?? ""] + pairs(build.arguments) + pairs(build.labels)
        let isLocal = { (source: String) in source.hasPrefix(bytes: "/") }
        if isLocal(build.context) {
            let usual = ["Dockerfile", "dockerfile"].map { "\(build.context)/\($0)" }
            let path = build.dockerfilePath ?? usual.first(where: Files.exists) ?? usual[0]
            let text = try build.dockerfileText.map { Array($0.utf8) } ?? Files.read(path, limit: Self.dockerfileBytes)
            settings.append(Digest.hex(Digest.sha256(text)))
            let all = try Self.files(in: build.context, named: "", BuildFiles.ignoreList(build.context, path))
            files = Self.select((try? Dockerfile(text))?.contextPatterns, from: all)
        } else {
            settings += [build.context, build.dockerfile ?? "", build.dockerfileText ?? ""]
        }
        for (name, source) in build.contexts.sorted(by: { $0.key < $1.key }) {
            settings += [name, isLocal(source) ? "" : source]
            guard isLocal(source) else { continue }
            files += try Self.files(in: source, named: name + ":", BuildFiles.ignoreList(source, source + "/"))
        }
    }

    /// The names of the files that are pointers of Git LFS.
    var pointers: [String] {
        files.filter {
            LFSPointer.isOne(
                String(decoding: $0.path.dropLast().map(UInt8.init(bitPattern:)), as: UTF8.self), $0.status)
        }
        .map { String(decoding: $0.name, as: UTF8.self) }
    }

    /// - Returns: the one of `known` that stands for the same content, or else a new fingerprint.
    func fingerprint(among known: [String]) throws -> String {
        let metadata = digest { file in
            let status = file.status
            return "\(status.st_ino) \(status.st_size) \(status.st_ctim.tv_sec) \(status.st_ctim.tv_nsec)"
        }
        if let same = known.first(where: { $0.hasSuffix("." + metadata) }) { return same }
        let content = try digest(Self.content)
        return known.first { $0.hasPrefix(bytes: content + ".") } ?? "\(content).\(metadata)"
    }

    /// Only the executable bit of the mode counts. The others depend on the umask of the checkout.
    private func digest(_ describe: (File) throws -> String) rethrows -> String {
        var hasher = Digest.SHA256Hasher()
        for text in settings { hasher.update(Array("\(text.utf8.count) \(text)".utf8)) }
        for file in files {
            let details = file.type == S_IFDIR ? "" : try describe(file)
            hasher.update(file.name + Array("\0\(file.status.st_mode & (S_IFMT | S_IXUSR)) \(details)\0".utf8))
        }
        return Digest.hex(hasher.finish().prefix(12))
    }

    private static func content(of file: File) throws -> String {
        let subject = String(decoding: file.name, as: UTF8.self)
        var hasher = Digest.SHA256Hasher()
        if file.type == S_IFLNK {
            var target = [CChar](repeating: 0, count: Int(PATH_MAX))
            let count = try checked(readlink(file.path, &target, target.count), "readlink", subject)
            hasher.update(target[..<count].map { UInt8(bitPattern: $0) })
        } else if file.type == S_IFREG {
            let opened = Descriptor(owning: try checked(open(file.path, O_RDONLY | O_CLOEXEC), "open", subject))
            var left = Int(file.status.st_size)
            while left > 0, case let chunk = try Files.read(opened.rawValue, upTo: min(left, 1 << 20), subject),
                !chunk.isEmpty
            {
                hasher.update(chunk)
                left -= chunk.count
            }
            _ = consume opened
        }
        return Digest.hex(hasher.finish())
    }

    /// The files that a build is sent, without `.git`, which differs between checkouts of one commit.
    private static func files(in directory: String, named context: String, _ ignored: IgnoreList) throws -> [File] {
        try FileList(folder: directory, ignored: ignored).names().split(separator: 0).compactMap { name in
            guard !name.split(separator: 0x2F).contains(where: { $0.elementsEqual(".git".utf8) }) else { return nil }
            let path = (Array("\(directory)/".utf8) + name + [0]).map { CChar(bitPattern: $0) }
            var status = stat()
            return lstat(path, &status) == 0 ? File(name: Array(context.utf8) + name, path: path, status: status) : nil
        }
    }

    /// The files that the Dockerfile's patterns name. Any file may be read through a link, so with one of those, all
    /// count.
    private static func select(_ patterns: [String]?, from files: [File]) -> [File] {
        guard let patterns, !files.contains(where: { $0.type == S_IFLNK }) else { return files }
        let parts = patterns.map { $0.split(byte: "/").filter { $0 != "." } }
        // With the slash, a line of the list cannot be a comment or an exception.
        let lines = parts.map { "/" + $0.joined(separator: "/") }.joined(separator: "\n")
        guard !parts.contains(where: { $0.isEmpty || $0.contains("..") }), let list = try? IgnoreList(Array(lines.utf8))
        else { return files }
        return files.filter { list.ignores($0.name) }
    }
}
