import Model
import Platform
import TestSupport
import Testing

@testable import APIClient
@testable import clusterctl

@Suite struct BackupArgumentsTests {
    private static let files = [
        "AWS_ACCESS_KEY_ID=id\nAWS_SECRET_ACCESS_KEY=a=b/c\n",
        "# storage\r\nexport AWS_ACCESS_KEY_ID=\"id\"\r\n\r\nexport AWS_SECRET_ACCESS_KEY='a=b/c'",
        "[default]\naws_access_key_id = id # shop\naws_secret_access_key = a=b/c\n",
    ]

    @Test(arguments: files) func credentialsAreReadAsPeopleSaveThem(text: String) throws {
        #expect(try BackupArguments.credentials(text) == ["AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "a=b/c"])
    }

    @Test(arguments: ["hunter2", "hunter2=", "aws_access_key_id=a\naws_access_key_id=hunter2"])
    func wrongCredentialsAreRefusedWithoutShowingThem(text: String) {
        let failure = #expect(throws: Failure.self) { try BackupArguments.credentials(text) }
        #expect("\(failure as Any)".lowercased().cut(bytes: "hunter2").after == nil)
    }

    @Test func damagedCredentialsAndTargetsAreRefusedOrHarmless() async throws {
        let corpus =
            Self.files + [
                "sftp:me@host.test:/backups", "sftp://me@192.0.2.1:2222//backups", "s3:https://s3.test/bucket",
            ]
        let spice = ["-oProxyCommand=", " ", "@", ":", "\"", "\n", "\0"]
        let mutator = Mutator(corpus.map { Array($0.utf8) }, spice: spice.map { Array($0.utf8) }, seed: 31)
        try await mutator.feed { bytes, _ in
            let credentials = try? BackupArguments.credentials(String(decoding: bytes, as: UTF8.self))
            #expect(credentials?.keys.allSatisfy(BackupTarget.variables.contains) != false)
            return credentials?.isEmpty == false
        }
        try await mutator.feed { bytes, _ in
            var target = BackupTarget(url: String(decoding: bytes, as: UTF8.self))
            (target.sshKey, target.knownHosts) = ("key", "hosts")
            guard case .sftp(let login, _)? = try? target.checkedPlace() else { return false }
            #expect(login.words.count == 1 && !login.hasPrefix("-") && !login.contains(byte: "\""))
            return true
        }
    }
}
