import APIClient
import DockerAPI
import Glibc
import HTTP
import Model
import Platform

/// Unlocks a manager after a restart.
enum Unlock: Command {
    static let syntax = Syntax(
        path: ["unlock"], summary: "Unlock a manager after a restart",
        notes: [
            "Prompts for the unlock key, or reads it from standard input. It is not an argument, so that it does not appear "
                + "in process lists. 'clusterctl manager unlock-key' prints the key on another manager."
        ],
        examples: [.init("clusterctl unlock < unlock-key.txt", "Read the key from a file")])

    private static let maximumBytes = 1 << 10

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let state = try await session.engine.fetch(SystemInfo.self, ["info"]).swarm.localNodeState
        guard state == .locked else {
            throw Failure(
                state == .inactive ? "this node is not in a cluster" : "this node is not locked")
        }
        let text: String
        if Terminal.isInteractive(STDIN_FILENO) {
            guard let typed = Terminal.readSecret("Unlock key: ") else { throw Failure("no key entered") }
            text = typed
        } else {
            let bytes = try Files.read(STDIN_FILENO, upTo: maximumBytes, "standard input")
            text = String(decoding: SavedText.withoutMark(bytes).prefix { $0 != UInt8(ascii: "\n") }, as: UTF8.self)
        }
        guard let key = UnlockKey(text) else {
            throw Failure(
                "this is not an unlock key. An unlock key begins with SWMKEY-1-",
                hint: "Run 'clusterctl manager unlock-key' on another manager to print it.")
        }
        do {
            try await session.engine.call(
                .post, ["swarm", "unlock"], json: SwarmUnlockKey(unlockKey: key.text))
        } catch let error as EngineError where error.reason == .wrongUnlockKey {
            throw Failure(
                "this is not the unlock key of this manager",
                hint: "If the key was rotated while this manager was down, use the previous key.")
        }
        session.console.line("Unlocked. This manager is rejoining its cluster.")
    }
}
