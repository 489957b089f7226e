import DockerAPI
import Platform

/// The place where restic stores the backups, and the means to log in there.
public struct BackupTarget: Codable, Sendable, Equatable {
    /// The kinds of storage.
    public enum Place: Equatable, Sendable {
        case folder
        case s3
        /// `login` is `USER@HOST` or `HOST`.
        case sftp(login: String, port: UInt16)
    }

    /// A setting that is missing or wrong.
    public struct Mistake: Error, CustomStringConvertible {
        public let description: String
    }

    /// The variables that `credentials` may have. The first two are required for S3.
    public static let variables = [
        "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN", "AWS_DEFAULT_REGION",
    ]
    private static let urlBytes = 1_024
    private static let fileBytes = 64 << 10

    /// In restic's spelling: `s3:https://HOST/BUCKET`, `sftp:USER@HOST:/PATH`, or an absolute path.
    public var url: String?
    public var credentials: [String: String]?
    /// PEM of the authority that has signed the certificate of an S3 server.
    public var rootCertificate: String?
    public var sshKey: String?
    /// The SFTP server's keys, as lines of `known_hosts`.
    public var knownHosts: String?
    /// The most bytes a second that each node sends.
    public var bandwidth: Int64?

    public init(url: String? = nil) { self.url = url }

    enum CodingKeys: String, CodingKey {
        case url = "URL"
        case credentials = "Credentials"
        case rootCertificate = "RootCertificate"
        case sshKey = "SSHKey"
        case knownHosts = "KnownHosts"
        case bandwidth = "Bandwidth"
    }

    /// Whether it is a shared folder, which all nodes have mounted.
    public var isFolder: Bool { url?.hasPrefix(bytes: "/") == true }

    /// Checks all members, and returns the kind of storage.
    public func checkedPlace() throws(Mistake) -> Place {
        let url = url ?? ""
        guard url.utf8.count <= Self.urlBytes, !url.utf8.contains(where: { $0 < 0x20 }),
            [rootCertificate, sshKey, knownHosts].allSatisfy({ $0?.utf8.count ?? 0 <= Self.fileBytes })
        else { throw Mistake(description: "the target or one of its files is too long, or has a control character") }
        guard bandwidth.map(VolumeSettings.bandwidths.contains) ?? true else {
            throw Mistake(description: "the bandwidth must be 64K or more")
        }
        if isFolder { return .folder }
        if let rest = url.after(bytes: "s3:"), !rest.isEmpty {
            try checkCredentials()
            return .s3
        }
        guard let place = url.after(bytes: "sftp:").flatMap(Self.sftpPlace) else {
            throw Mistake(
                description:
                    "the target must be s3:https://HOST/BUCKET, sftp:USER@HOST:/PATH, sftp://USER@HOST:PORT//PATH or an absolute path"
            )
        }
        guard sshKey != nil, knownHosts != nil else {
            throw Mistake(
                description: "an SFTP target needs --ssh-key, and --known-hosts with the output of 'ssh-keyscan HOST'")
        }
        return place
    }

    private func checkCredentials() throws(Mistake) {
        guard url?.contains(byte: "@") == false else {
            throw Mistake(description: "the target must not contain a login. Use --credentials")
        }
        for (key, value) in (credentials ?? [:]).sorted(by: { $0.key < $1.key })
        where !Self.variables.contains(key) || value.utf8.count > Self.fileBytes || value.utf8.contains(0) {
            throw Mistake(
                description:
                    "the credentials cannot have '\(key.prefix(40))'. They take \(Self.variables.joined(separator: ", "))"
            )
        }
        guard Self.variables.prefix(2).allSatisfy({ credentials?[$0]?.isEmpty == false }) else {
            throw Mistake(
                description: "an S3 target needs --credentials with \(Self.variables[0]) and \(Self.variables[1])")
        }
    }

    private static func sftpPlace(_ text: Substring) -> Place? {
        let isURL = text.hasPrefix(bytes: "//")
        let (authority, path) = isURL ? text.dropFirst(2).cut(byte: "/") : text.cut(byte: ":")
        let (login, port) = authority.cut(byte: ":")
        // The login becomes an argument of ssh.
        let names = login.split(byte: "@", omittingEmptySubsequences: false)
        guard path?.isEmpty == false, names.count <= 2, let port = UInt16(port ?? "22"),
            names.allSatisfy({ ObjectName.isValid(String($0), minimumLength: 1) })
        else { return nil }
        return .sftp(login: String(login), port: port)
    }
}

/// One of the two restic repositories of a target, with its password.
public struct BackupRepository: Codable, Sendable, Equatable {
    /// The folder of a repository in the target.
    public enum Name: String, Codable, Sendable {
        /// The managers' state and the images. Only the passphrase opens it.
        case cluster
        /// The passphrase opens it, and so does the key that nodes get.
        case volumes
    }

    /// A password, with the ID of its key in the repository. The ID saves restic from trying each key.
    public struct Key: Codable, Sendable, Equatable {
        public var password: String
        public var id: String?

        public init(password: String, id: String? = nil) { (self.password, self.id) = (password, id) }
    }

    /// The route at which a node removes the locks that its ended processes have left in the repository of the body.
    public static let unlockPath = "/backups/unlock"

    public var target: BackupTarget
    public var name: Name
    public var key: Key
    /// The host name of all snapshots.
    public var clusterID: String
    /// True if `target` has no credentials, and the node uses the leader's gateway.
    public var isThroughLeader: Bool?

    public init(_ name: Name, of target: BackupTarget, key: Key, clusterID: String) {
        (self.name, self.target, self.key, self.clusterID) = (name, target, key, clusterID)
    }

    /// The repository as a worker gets it that may only add to it.
    public var throughLeader: BackupRepository {
        var limited = BackupRepository(name, of: BackupTarget(url: target.url), key: key, clusterID: clusterID)
        limited.target.bandwidth = target.bandwidth
        limited.isThroughLeader = true
        return limited
    }

    public var url: String {
        let base = target.url ?? ""
        return base + (base.hasSuffix("/") ? "" : "/") + name.rawValue
    }
}
