import Engine
import GRPC
import Platform
import TestSupport
import Testing

@testable import Volumes

@Suite struct ToolOutputTests {
    private static let deleted =
        #"{"message_type":"error","error":{"Op":"lstat","Path":"_data/a","Err":2},"during":"archival"}"#
    private static let unreadable =
        #"{"message_type":"error","error":{"message":"read _data/b: input/output error"},"during":"archival"}"#

    @Test func backupMayLackDeletedFilesAndNoOthers() {
        #expect(Restic.lacksOnlyDeletedFiles("\(Self.deleted)\nWarning: at least one source file could not be read\n"))
        #expect(
            !Restic.lacksOnlyDeletedFiles("\(Self.deleted)\n\(Self.unreadable)\n") && !Restic.lacksOnlyDeletedFiles(""))
    }

    @Test(arguments: ["", "List(key) returned error, retrying after 1s: EOF\n"])
    func timeoutIsNotReportedAsAWrongPassphrase(retry: String) {
        let errors = retry + "Fatal: wrong password or no key found\n"
        let late = Restic.failure(on: "s3:x", errors: errors, status: .exited(124))
        #expect("\(late)" == "s3:x has not responded for 45 s")
        let wrong = Restic.failure(on: "s3:x", errors: errors, status: .exited(12))
        #expect("\(wrong)".hasPrefix("the passphrase does not open the backups in s3:x."))
    }

    @Test func reasonOfAFailureHasItsCause() {
        let text =
            "subprocess ssh: Host key verification failed.\nFatal: unable to open repository\nIs there a repository?\n"
        #expect(Restic.reason(in: text) == "subprocess ssh: Host key verification failed.; unable to open repository")
        let changedKey = Restic.failure(on: "sftp:x", errors: "ssh: @@@@@@@@\n" + text, status: .exited(1))
        #expect("\(changedKey)".contains("shows a key that --known-hosts"))
        let retry = "Stat(<config/>) returned error, retrying after 1.2s: Stat: Access Denied.\n"
        let late = [retry, ""].map { "\(Restic.failure(on: "s3:x", errors: $0, status: .exited(124)))" }
        #expect(late[0].hasSuffix("x: Stat: Access Denied.") && late[1] == "s3:x has not responded for 45 s")
        #expect(Restic.reason(in: #"{"message":"Fatal: no config\nIs there a repository?"}"#) == "no config")
        #expect(Restic.reason(in: Self.unreadable) == "read _data/b: input/output error")
    }

    @Test(arguments: [
        ("decrypting blob 58 failed: ciphertext verification failed", true), ("Unknown blob 103a", true),
        ("Load(<data/cf8e>, 10, 0) returned error, retrying after 1s: file does not exist", true),
        ("Load(<data/cf8e>, 10, 0) failed: The specified key does not exist.", true),
        ("Fatal: load <index/0263829989>: invalid data returned", true), ("Fatal: repository is already locked", false),
        ("Load(<data/cf8e>, 10, 0) returned error, retrying after 1s: connection refused", false),
        ("Fatal: packs from index missing in repo", true), ("Fatal: index is not complete", true),
        ("Fatal: pack size does not match calculated size from index", true),
        (#"invalid id "8b01": no matching ID found for prefix "8b01""#, true),
        ("Fatal: load <lock/0263829989>: invalid data returned", false),
        ("Fatal: unable to open config file: stat r/config: no such file or directory", false),
    ]) func damageIsToldFromATargetThatIsAway(errors: String, isDamage: Bool) {
        #expect(Restic.failure(on: "/backups", errors: errors, status: .exited(1)).isDamagedBackup == isDamage)
    }

    @Test func readThatEndsEarlyIsDamageOnlyIfItRepeatsForOneRange() {
        let line = { (offset: Int, cause: String) in
            "Load(<data/97e7>, 10, \(offset)) returned error, retrying after 1s: \(cause)\n"
        }
        #expect(Restic.retriesInVain(String(repeating: line(0, "ReadFull: unexpected EOF"), count: 5)))
        #expect(!Restic.isDamage((0..<9).map { line($0, "unexpected EOF") }.joined()))
        #expect(!Restic.isDamage(String(repeating: line(0, #"Get "https://s3.test/97e7": EOF"#), count: 9)))
    }

    @Test func missingTreeOfTheParentIsNoDeletedFile() {
        let report =
            #"{"message_type":"error","error":{"message":"tree da7f could not be loaded; the repository could be damaged: "#
            + #"open data/7a/7a0d: no such file or directory"},"during":"archival"}"#
        #expect(!Restic.lacksOnlyDeletedFiles(report) && Restic.isDamage(report))
    }

    @Test(
        arguments: [
            ("http://127.0.0.1:39813/\n", 39813), ("[http://127.0.0.1:44149/]\n", 44149), ("http://127.0.0.1:39", nil),
        ] as [(String, UInt16?)])
    func portIsReadFromTheLogOfOldAndNewRclone(address: String, port: UInt16?) {
        let log = "NOTICE: Serving remote control on http://127.0.0.1:5/\nNOTICE: Serving restic REST API on \(address)"
        #expect(
            RcloneServer.port(of: "REST API", in: log) == port && RcloneServer.port(of: "remote control", in: log) == 5)
    }

    @Test func onlyRegularFilesOfAListingCanBeDownloaded() async throws {
        let listing = Array(
            """
            {"paths":["/run/_data"],"struct_type":"snapshot"}
            {"name":"sub","type":"dir","path":"/_data/sub"}
            {"name":"file","type":"file","path":"/_data/sub/file","size":3}
            {"name":"link","type":"symlink","path":"/_data/sub/link"}
            """.utf8)
        #expect(try Restic.size(ofFile: "/_data/sub/file", in: listing) == 3)
        let messages = ["sub", "sub/link", "other"].map { path in
            #expect(throws: EngineError.self) { try Restic.size(ofFile: "/_data/" + path, in: listing) }?.description
        }
        #expect(
            messages == [
                "sub is a directory. It has: file, link", "sub/link is a link or a special file",
                "the backup has no file other. The path . lists the top-level directory",
            ])
        try await Mutator([listing], spice: [Array("-9".utf8), [10]], seed: 31).feed { bytes, _ in
            guard let size = try? Restic.size(ofFile: "/_data/sub/file", in: bytes) else { return false }
            #expect(size >= 0)
            return true
        }
    }

    @Test func damagedAnswersOfResticAndOfPluginsAreHarmless() async throws {
        let answer = ProtobufWriter.message {
            $0.message(1) { $0.message(1) { $0.integer(1, 9) } }
            $0.map(3, ["zone": "a"])
        }
        #expect(try CSIClient.Message(ProtobufReader(answer)).capabilities() == [9])
        #expect(Restic.reason(in: Self.unreadable) != nil)
        let corpus = [answer, Array(Self.deleted.utf8), Array(Self.unreadable.utf8)]
        try await Mutator(corpus, spice: [[0xFF, 0xFF, 0xFF], Array("\nFatal: ".utf8)], seed: 31).feed { bytes, _ in
            let message = try? CSIClient.Message(ProtobufReader(bytes))
            #expect(
                (try? message?.capabilities().count) ?? 0 <= bytes.count
                    && (try? message?.map(3).count) ?? 0 <= bytes.count)
            #expect(Restic.reason(in: String(decoding: bytes, as: UTF8.self))?.count ?? 0 < 500)
            return (try? message?.capabilities())?.isEmpty == false
        }
    }
}
