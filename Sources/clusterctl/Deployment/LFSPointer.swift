import DockerAPI
import Glibc
import Platform

/// The small text that git stores in place of a file in Git LFS. A push has only these, and so has a checkout without `git lfs`.
///
/// Source: the specification of Git LFS, "The Pointer".
enum LFSPointer {
    private static let start: [UInt8] = Array("version https://git-lfs.github.com/spec/v1".utf8)
    /// The three lines of a pointer have between these many bytes, also with CRLF. Files of other sizes are not opened.
    private static let sizes: ClosedRange<Int> = 126...150

    static func isOne(_ path: String, _ status: stat) -> Bool {
        status.st_mode & S_IFMT == S_IFREG && sizes.contains(Int(status.st_size))
            && (try? Files.read(path, limit: sizes.upperBound))?.starts(with: start) == true
    }

    /// The pointers at or below a path, relative to its parent.
    static func all(in path: String) -> [String] {
        let below = (try? FileList(folder: path, ignored: .init()).names()) ?? []
        let parent = Files.parent(of: path)
        let top = String(path.split(byte: "/").last ?? "")
        return ([top] + below.split(separator: 0).map { "\(top)/\(String(decoding: $0, as: UTF8.self))" }).filter {
            var status = stat()
            return lstat("\(parent)/\($0)", &status) == 0 && isOne("\(parent)/\($0)", status)
        }
    }

    /// The hazard of deploying these pointers; empty if there are none.
    static func hazards(of names: [String]) -> [String] {
        guard let first = names.min() else { return [] }
        let others = Set(names).count - 1
        let subject = others == 0 ? "\(first) is a pointer" : "\(first) and \(others) more files are pointers"
        return [
            Terminal.harmless(
                "\(subject) of Git LFS, without the content. Run 'git lfs pull' and deploy from that directory, "
                    + "or list unneeded files in .dockerignore")
        ]
    }
}
