import HTTP
import Model
import Platform
import TestSupport
import Testing

@testable import Volumes

@Suite struct GatewayCallTests {
    private static let name = String(repeating: "0a", count: 32)

    private func allows(_ method: HTTPMethod, _ target: String, onlyLocks: Bool = false) -> Bool {
        (try? GatewayCall(method, target.replacing("NAME", with: Self.name), onlyLocks: onlyLocks)) != nil
    }

    @Test(arguments: ["data", "index", "snapshots"]) func workerAddsAndReadsOnlyOnOrderAndNeverDeletes(folder: String) {
        for method in [HTTPMethod.get, .head, .post] {
            #expect(allows(method, "/\(folder)/NAME") && !allows(method, "/\(folder)/NAME", onlyLocks: true))
        }
        #expect(allows(.get, "/\(folder)/") && !allows(.post, "/\(folder)/"))
        #expect(!allows(.delete, "/\(folder)/NAME") && !allows(.put, "/\(folder)/NAME"))
    }

    @Test func keysAndTheConfigurationAreReadOnlyAndLocksCanBeRemoved() {
        for path in ["/config", "/keys/NAME"] {
            #expect(allows(.get, path, onlyLocks: true) && !allows(.post, path) && !allows(.delete, path))
        }
        #expect(
            allows(.delete, "/locks/NAME", onlyLocks: true) && allows(.post, "/locks/NAME")
                && !allows(.delete, "/locks/"))
    }

    @Test func damagedTargetsThatPassNameOneFileOfTheRepository() async throws {
        let corpus = ["/locks/\(Self.name)", "/snapshots/\(Self.name)/locks/..", "/data/", "/?create=true"]
        let mutator = Mutator(
            corpus.map { Array($0.utf8) }, spice: ["/", "..", "%2e", "locks/", "?"].map { Array($0.utf8) }, seed: 1)
        try await mutator.feed(atLeast: 5_000) { bytes, _ in
            let target = String(decoding: bytes, as: UTF8.self)
            guard allows(.delete, target) else { return false }
            #expect(target.wholeMatch(of: #//locks/[0-9a-f]{64}/#) != nil)
            return true
        }
        try await mutator.feed(atLeast: 5_000) { bytes, _ in
            let target = String(decoding: bytes, as: UTF8.self)
            guard allows(.get, target) else { return false }
            #expect(target.wholeMatch(of: #//config|/[a-z]+/([0-9a-f]{64})?/#) != nil)
            return true
        }
    }

    @Test(
        .enabled(if: Program.rclone.path != nil),
        arguments: [
            (
                "s3:http://192.0.2.1:8333/bucket/shop", ":s3:bucket/shop/volumes", "RCLONE_S3_ENDPOINT",
                "http://192.0.2.1:8333"
            ),
            ("s3:s3.example.com/bucket", ":s3:bucket/volumes", "RCLONE_S3_ENDPOINT", "https://s3.example.com"),
            ("s3:https://s3.eu-west-1.amazonaws.com/bucket", ":s3:bucket/volumes", "RCLONE_S3_PROVIDER", "AWS"),
            ("sftp:backup@host.test:/srv/shop", ":sftp:/srv/shop/volumes", "RCLONE_SFTP_USER", "backup"),
            ("sftp://host.test:2222//srv/shop", ":sftp:/srv/shop/volumes", "RCLONE_SFTP_PORT", "2222"),
            ("sftp://me@host.test/shop", ":sftp:shop/volumes", "RCLONE_SFTP_HOST", "host.test"),
        ]) func targetIsTranslatedForRclone(url: String, remote: String, variable: String, value: String) throws
    {
        var target = BackupTarget(url: url)
        target.credentials = ["AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "secret"]
        (target.sshKey, target.knownHosts) = ("key", "hosts")
        let folder = try TemporaryDirectory()
        let command = try RcloneServer.command(
            try Rclone(
                BackupRepository(.volumes, of: target, key: .init(password: "p"), clusterID: "c"), in: folder.path))
        #expect(command.arguments.last == remote && command.environment?[variable] == value)
        #expect(!command.arguments.contains { $0.contains("secret") })
    }
}
