import APIClient
import HTTP
import Model
import Platform

/// Restores a cluster from a backup.
enum ManagerRestore: Command {
    static let syntax = Syntax(
        path: ["manager", "restore"], summary: "Restore a cluster from a backup, with this node as its only manager",
        positionals: [.init("FILE", "Backup written by 'clusterctl manager backup', or - for standard input")],
        options: [
            .value(
                "advertise-addr", "IP[:PORT]",
                "Address at which other nodes reach this one (default: the only address of this host)"),
            .value("data-path-addr", "IP", "Address for overlay network traffic (default: the advertised address)"),
            .value("passphrase-file", "FILE", "File with the passphrase of an encrypted backup"),
        ],
        notes: [
            "Use this if all managers are lost. This node must not be in a cluster. If one manager is left, start its clusterd with "
                + "'--force-new-cluster' instead, which also keeps changes made after the backup.",
            "Prompts for the passphrase of an encrypted backup, unless '--passphrase-file' or $CLUSTER_BACKUP_PASSPHRASE has it.",
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let body = try backup(arguments, in: session)
        let response = try await session.engine.open(
            .post, ["swarm", "restore"],
            query: [
                ("advertiseAddr", arguments.value("advertise-addr")),
                ("dataPathAddr", arguments.value("data-path-addr")),
            ].filter { $0.1 != nil }, headers: ["Content-Type": "application/octet-stream"],
            body: body)
        let answer = try HTTPJSON.decode(
            RestoreAnswer.self, from: await response.body.collect(upTo: EngineClient.answerLimit))
        let join = try await session.engine.joinInvitation()
        let others =
            answer.hasNewRoot == true
            ? "The root certificate of the backup has expired or has lost its key, so the cluster has a new one. On all other nodes, run:"
            : "Workers that knew a manager at \(answer.address) reconnect automatically (the backup has "
                + "\(answer.workers) workers). On all other workers and on all previous managers, run:"
        session.console.line(
            """
            Cluster \(answer.clusterID) restored to revision \(answer.revision) of \(answer.takenAt) (\(answer.rows) rows). \
            This node (\(answer.nodeID)) is its only manager.

            \(others)

                clusterctl leave --force

            and then one of these commands to add the node as a worker or a manager:

                \(join.command(.worker))
                \(join.command(.manager))
            """)
    }

    /// The backup as it was before it was encrypted. The passphrase stays here.
    private static func backup(_ arguments: Arguments, in session: Session) throws -> HTTPBody {
        let path = arguments.positionals[0]
        let upload = try Upload(path: path)
        let head = try upload.bytes(upTo: PassphraseSeal.headBytes)
        guard PassphraseSeal.begins(head) else { return upload.body(progress: session.console, after: head) }
        let passphrase =
            try BackupPassphrase.given(arguments, in: session, keepsMark: true) ?? BackupPassphrase.ask(isNew: false)
        let key: PassphraseKey
        let unmarked = Array(SavedText.withoutMark(passphrase))
        let earlierKey = unmarked == passphrase ? nil : try? PassphraseSeal.key(for: head, passphrase: passphrase)
        do { key = try earlierKey ?? PassphraseSeal.key(for: head, passphrase: unmarked) } catch {
            throw Failure("\(path): \(error)")
        }
        let sealed = upload.body(progress: session.console)
        return .stream { writer in
            let opener = PassphraseOpener(key)
            do {
                for try await piece in sealed { try await writer.write(opener.open(piece)) }
                try await writer.write(opener.finish())
            } catch let error as PassphraseSeal.Failure {
                throw Failure("\(path): \(error)", hint: "Nothing was restored.")
            }
        }
    }
}
