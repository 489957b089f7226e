import Glibc
import Model
import Platform

/// Translates restic's spelling of a repository into rclone's. All secrets are in variables and files.
struct Rclone {
    /// The folder of a repository that has files until their upload is complete. restic ignores it.
    static let partialFolder = "partial"

    /// The repository as an argument of rclone.
    let remote: String
    private let variables: [String: String]

    /// Whether a file appears only when its upload is complete. Other targets need `partialFolder`.
    var uploadsInOneStep: Bool { remote.hasPrefix(bytes: ":s3:") }

    /// - Parameter folder: a private folder, which gets the keys of the target and rclone's log.
    init(_ repository: BackupRepository, in folder: String) throws {
        let target = repository.target
        func file(_ name: String, _ text: String?) throws -> String? {
            guard let text else { return nil }
            try Files.write("\(folder)/\(name)", Array("\(text)\n".utf8), mode: 0o600)
            return "\(folder)/\(name)"
        }
        var settings: [String: String?] = [
            "CONFIG": "/dev/null", "LOG_FILE": folder + "/log", "CA_CERT": try file("ca", target.rootCertificate),
        ]
        let place = repository.url.cut(byte: ":").after ?? ""
        switch try target.checkedPlace() {
        case .folder: remote = repository.url
        case .s3:
            let (server, path) = (place.cut(bytes: "//").after ?? place).cut(byte: "/")
            // Without an endpoint, rclone finds the region of a bucket at AWS by itself.
            let isAWS = server.hasSuffix(".amazonaws.com")
            remote = ":s3:\(path ?? "")"
            settings.merge([
                "S3_PROVIDER": isAWS ? "AWS" : "Other", "S3_ENV_AUTH": "true", "S3_NO_CHECK_BUCKET": "true",
                "S3_ENDPOINT": isAWS ? nil : "\(place.hasPrefix(bytes: "http://") ? "http" : "https")://\(server)",
                // rclone would read each upload back by its version, which R2 and narrow policies at AWS refuse.
                "S3_NO_HEAD": "true", "S3_REGION": target.credentials?["AWS_DEFAULT_REGION"],
            ]) { $1 }
        case .sftp(let login, let port):
            let (first, second) = login.cut(byte: "@")
            let path = place.hasPrefix(bytes: "//") ? place.dropFirst(2).cut(byte: "/") : place.cut(byte: ":")
            remote = ":sftp:\(path.after ?? "")"
            settings.merge([
                "SFTP_HOST": String(second ?? first), "SFTP_USER": second == nil ? "root" : String(first),
                "SFTP_PORT": "\(port)",
                "SFTP_KEY_FILE": try file("key", target.sshKey),
                "SFTP_KNOWN_HOSTS_FILE": try file("hosts", target.knownHosts),
                "SFTP_SHELL_TYPE": "none", "SFTP_DISABLE_HASHCHECK": "true", "SFTP_SET_MODTIME": "false",
            ]) { $1 }
        }
        var variables = Restic.variables(for: target)
        for case (let name, let value?) in settings { variables["RCLONE_" + name] = value }
        variables["HOME"] = folder
        self.variables = variables
    }

    /// A command that gives up early, because its callers repeat failed requests or have another way.
    func command(_ arguments: [String]) throws -> ChildProcess.Command {
        var command = try Program.rclone.command(
            ["--low-level-retries=2", "--contimeout=15s", "--timeout=60s"] + arguments)
        command.environment?.merge(variables) { $1 }
        command.deathSignal = SIGTERM
        return command
    }
}
