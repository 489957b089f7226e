import APIClient
import Platform

/// An apt repository that `make repository` has written, and the public key that its signature must match.
package struct AptRepository: Sendable {
    private static let keyLimit = 1 << 20

    let url: String
    let key: [UInt8]

    /// Reads the key.
    package init(url: String, keyPath: String) throws {
        do { try self.init(url: url, key: try Files.read(keyPath, limit: Self.keyLimit)) } catch let error
            as SystemError
        {
            throw Failure("cannot read \(keyPath): \(error.reason)")
        }
    }

    init(url: String, key: [UInt8]) throws(Failure) {
        // The URL becomes a word of a line in apt's sources.
        guard ["http://", "https://"].contains(where: url.hasPrefix(bytes:)),
            url.utf8.allSatisfy({ $0.isAlphanumeric || "-._~:/%+".utf8.contains($0) })
        else {
            throw Failure("the repository must be an http:// or https:// URL without a login or a query, not '\(url)'")
        }
        (self.url, self.key) = (url, Array(SavedText.withoutMark(key)))
        // The first packet of a public key has the tag 6, in one of two forms (RFC 4880, section 4.2).
        guard isArmored || key.first.map({ $0 == 0xC6 || $0 & 0xFC == 0x98 }) == true else {
            throw Failure(
                "the key of the repository is not a public OpenPGP key",
                hint: "Use martlet.gpg from the repository's directory.")
        }
    }

    private var isArmored: Bool { key.starts(with: "-----BEGIN PGP PUBLIC KEY BLOCK-----".utf8) }

    /// The arguments of `InstallScripts.fromRepository`. apt tells the two forms of a key by the file's name.
    var scriptArguments: [String] { [url, "/usr/share/keyrings/martlet." + (isArmored ? "asc" : "gpg")] }
}
