import HTTP
import Model
import Platform
import Synchronization
import TestSupport
import Testing

@testable import APIClient
@testable import clusterctl

@Suite(.timeLimit(.minutes(15))) final class EncryptedBackupTests: Sendable {
    private static let content = BackupFrame.magic + Array(repeating: 7, count: 300_000)
    private static let whole = content + Digest.sha256(content)

    private let daemon: StandInDaemon
    private let folder: TemporaryDirectory

    init() throws {
        daemon = try StandInDaemon()
        folder = try TemporaryDirectory("backup")
        daemon.state.withLock { $0.backup = Self.whole }
    }

    private var restored: [UInt8]? { daemon.state.withLock { $0.restored } }

    @Test func anEncryptedBackupIsRestored() async throws {
        let (path, secret) = (folder.file("b"), folder.file("secret"))
        try Files.write(secret, Array("correct horse\n".utf8))
        let made = await daemon.run(["manager", "backup", path, "--passphrase-file", secret])
        #expect(made.status == 0 && made.output.contains("encrypted"), "\(made)")
        let sealed = try Files.read(path)
        #expect(PassphraseSeal.begins(sealed) && sealed.count > Self.whole.count)
        // From wherever the same passphrase comes.
        let back = await daemon.run(
            ["manager", "restore", path], environment: ["CLUSTER_BACKUP_PASSPHRASE": "correct horse"])
        #expect(back.status == 0, "\(back)")
        #expect(restored == Self.whole)
    }

    @Test func aWrongPassphraseAndADamagedFileAreToldApart() async throws {
        let path = folder.file("b")
        let right = ["CLUSTER_BACKUP_PASSPHRASE": "correct horse"]
        #expect(await daemon.run(["manager", "backup", path], environment: right).status == 0)
        let wrong = await daemon.run(
            ["manager", "restore", path], environment: ["CLUSTER_BACKUP_PASSPHRASE": "correct house"])
        #expect(wrong.status == 1 && wrong.error.contains("passphrase is wrong"), "\(wrong)")
        var sealed = try Files.read(path)
        sealed[200_000] ^= 1
        try Files.write(path, sealed)
        let damaged = await daemon.run(["manager", "restore", path], environment: right)
        #expect(damaged.status == 1 && damaged.error.contains("corrupt or incomplete"), "\(damaged)")
        #expect(restored == nil)
    }

    @Test func byteOrderMarkIsNoPartOfANewPassphraseAndStillOpensEarlierBackups() async throws {
        let (path, file) = (folder.file("b"), folder.file("passphrase"))
        try Files.write(file, [0xEF, 0xBB, 0xBF] + Array("correct horse\r\n".utf8))
        #expect(await daemon.run(["manager", "backup", path, "--passphrase-file", file]).status == 0)
        let typed = ["CLUSTER_BACKUP_PASSPHRASE": "correct horse"]
        #expect(await daemon.run(["manager", "restore", path], environment: typed).status == 0)
        #expect(await daemon.run(["manager", "restore", path, "--passphrase-file", file]).status == 0)
        let (earlier, marked) = (folder.file("earlier"), ["CLUSTER_BACKUP_PASSPHRASE": "\u{FEFF}correct horse"])
        #expect(await daemon.run(["manager", "backup", earlier], environment: marked).status == 0)
        #expect(await daemon.run(["manager", "restore", earlier, "--passphrase-file", file]).status == 0)
    }

    @Test func anEmptyPassphraseMakesNoPlainBackup() async throws {
        let path = folder.file("b")
        let empty = await daemon.run(["manager", "backup", path], environment: ["CLUSTER_BACKUP_PASSPHRASE": ""])
        #expect(empty.status == 1 && empty.error.contains("does not contain a passphrase"), "\(empty)")
        #expect(!Files.exists(path))
    }

    @Test func aPlainBackupStaysAsItIs() async throws {
        let path = folder.file("b")
        #expect(await daemon.run(["manager", "backup", path]).status == 0)
        #expect(try Files.read(path) == Self.whole)
        #expect(await daemon.run(["manager", "restore", path]).status == 0)
        #expect(restored == Self.whole)
    }

    /// A pipe that broke leaves what looks like an encrypted backup, and must not open as one.
    @Test func anIncompleteBackupDoesNotOpen() async throws {
        let sealer = try PassphraseSealer(passphrase: [1], cost: 1)
        var written: [UInt8] = []
        do {
            _ = try await BackupFile.receive(HTTPBody(Array(Self.whole.dropLast())), sealer) { written += $0 }
            Issue.record("an incomplete backup was taken for a whole one")
        } catch is Failure {}
        let head = Array(written.prefix(PassphraseSeal.headBytes))
        let opener = PassphraseOpener(try PassphraseSeal.key(for: head, passphrase: [1]))
        #expect(throws: PassphraseSeal.Failure.damaged) {
            _ = try opener.open(Array(written.dropFirst(head.count)))
            _ = try opener.finish()
        }
    }
}
