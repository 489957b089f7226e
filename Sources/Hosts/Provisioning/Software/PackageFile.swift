import APIClient
import Platform

/// A Debian package from `make package`, or an archive from `make dist`.
package struct PackageFile: Sendable {
    private static let sizeLimit = 1 << 30
    /// The words in file names for each value of `uname -m`.
    private static let architectures = ["x86_64": ["amd64", "x86_64"], "aarch64": ["arm64", "aarch64"]]

    let name: String
    let bytes: [UInt8]
    let digest: String
    let isArchive: Bool

    /// Reads the file.
    package init(path: String) throws {
        do { try self.init(name: path, bytes: try Files.read(path, limit: Self.sizeLimit)) } catch let error
            as SystemError
        {
            throw Failure("cannot read \(path): \(error.reason)")
        }
    }

    init(name: String, bytes: [UInt8]) throws(Failure) {
        isArchive = bytes.starts(with: [0x1F, 0x8B])
        guard isArchive || bytes.starts(with: "!<arch>\ndebian-binary".utf8) else {
            throw Failure(
                "\(name) is neither a Debian package nor a .tar.gz archive",
                hint: "'make release package' writes the package to .build/package.")
        }
        self.name = String(name.split(byte: "/").last ?? "")
        self.bytes = bytes
        digest = Digest.hex(Digest.sha256(bytes))
    }

    /// Whether the file's name has this architecture, or none.
    func fits(_ machine: String) -> Bool {
        let named = Self.architectures.filter { $0.value.contains { name.cut(bytes: $0).after != nil } }
        return named.isEmpty || named[machine] != nil
    }
}
