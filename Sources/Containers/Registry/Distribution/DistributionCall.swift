import HTTP
import Images
import Platform

/// A call of the OCI distribution API: `/v2/NAME/manifests/REFERENCE`, `/v2/NAME/blobs/DIGEST` and others (OCI distribution
/// specification, "Endpoints"). Names have slashes, so the path is taken apart from its end.
struct DistributionCall: Sendable, Equatable {
    /// The object of a call.
    enum Subject: Sendable, Equatable {
        /// `/v2/`: whether the API is there.
        case version
        /// By a tag or a digest.
        case manifest(String)
        /// By its digest, `sha256:...`.
        case blob(String)
        /// An upload by its ID, or a new one.
        case upload(String?)
        case tags
        /// Manifests that are about the one with this digest.
        case referrers(String)
        /// The names of all repositories.
        case catalog
    }

    private enum Limits {
        static let pathBytes = 2048
    }

    /// The repository, `library/web`; empty if the call is about none.
    let name: String
    let subject: Subject

    /// Nil for another call.
    init?(_ path: String) {
        guard path.utf8.count <= Limits.pathBytes else { return nil }
        let parts = path.split(byte: "/", omittingEmptySubsequences: false).dropFirst()
        guard parts.first == "v2" else { return nil }
        let rest = parts.dropFirst()
        if rest.allSatisfy(\.isEmpty) {
            (name, subject) = ("", .version)
            return
        }
        if Array(rest) == ["_catalog"] {
            (name, subject) = ("", .catalog)
            return
        }
        if let upload = Self.upload(rest) {
            (name, subject) = upload
            return
        }
        guard rest.count >= 3, let last = rest.last, let reference = try? PercentCoding.decode(String(last)),
            !reference.isEmpty,
            let name = try? PercentCoding.decode(rest.dropLast(2).joined(separator: "/")), !name.isEmpty
        else { return nil }
        self.name = name
        switch rest.dropLast().last {
        case "manifests": subject = .manifest(reference)
        case "blobs": subject = .blob(reference)
        case "tags" where reference == "list": subject = .tags
        case "referrers": subject = .referrers(reference)
        default: return nil
        }
    }

    /// `NAME/blobs/uploads/` begins one, `NAME/blobs/uploads/ID` goes on with it.
    private static func upload(_ parts: ArraySlice<Substring>) -> (String, Subject)? {
        guard let place = parts.lastIndex(of: "uploads"), place > parts.startIndex + 1, parts[place - 1] == "blobs",
            parts.endIndex - place <= 2,
            let name = try? PercentCoding.decode(parts[..<(place - 1)].joined(separator: "/")), !name.isEmpty
        else { return nil }
        let id = parts[(place + 1)...].first.map(String.init) ?? ""
        return (name, .upload(id.isEmpty ? nil : id))
    }
}
