import Glibc
import Model
import Platform

/// The TXT record that answers a challenge DNS-01 (RFC 8555, 8.4). `nsupdate` or the administrator's command sets it.
struct ChallengeRecord {
    /// Seconds for the zone's other name servers to get the record.
    private static let defaultDelay = 30

    /// The longest chain of aliases that is followed.
    private static let aliasLimit = 8

    private let name: String
    /// The name that `name` is an alias of; nil if it is none.
    private var target: String?
    private let value: String
    private let settings: ProxySettings
    private let environment: ACMEEnvironment

    init(for host: RouteHost, answer: String, _ settings: ProxySettings, _ environment: ACMEEnvironment) async {
        name = "_acme-challenge.\(host.text.after(bytes: "*.") ?? host.text[...])."
        value = Base64URL.text(Digest.sha256(answer))
        (self.settings, self.environment) = (settings, environment)
        for _ in 0..<Self.aliasLimit {
            // The answer becomes a word of a script for nsupdate.
            guard let next = await environment.aliasTarget(target ?? name), next.hasSuffix("."),
                next.utf8.allSatisfy({ $0.isAlphanumeric || "-_.".utf8.contains($0) }), !next.hasPrefix(bytes: "-")
            else { break }
            target = next
        }
    }

    /// Sets the record, waits for it to spread, runs `body` and removes the record. After a cancellation it stays for the next leader.
    func whileSet<Value>(time: any TimeSource, _ body: () async throws -> Value) async throws -> Value {
        try await change(isPresent: true)
        try await time.sleep(for: .seconds(settings.dnsDelay ?? Self.defaultDelay))
        let result: Result<Value, any Error>
        do { result = .success(try await body()) } catch { result = .failure(error) }
        try Task.checkCancellation()
        do { try await change(isPresent: false) } catch {
            Logger("acme").warning("cannot remove the record of a challenge", ["name": name, "error": "\(error)"])
        }
        return try result.get()
    }

    private func change(isPresent: Bool) async throws {
        do {
            if let command = settings.dnsCommand {
                return try await environment.run(
                    command, [isPresent ? "present" : "cleanup", name, value] + [target].compactMap(\.self), "")
            }
            try await environment.run("nsupdate", ["-v", "-t", "30"], script(isPresent: isPresent))
        } catch let error as SystemError where error.errno == ENOENT {
            throw ACMEError(
                settings.dnsCommand.map { "the leader has no program \($0). Install it on all managers" }
                    ?? "the leader has no nsupdate. Run 'apt install bind9-dnsutils' on all managers")
        }
    }

    /// The settings were checked to be single words.
    private func script(isPresent: Bool) -> String {
        func halves(_ text: String) -> String {
            text.lastIndex(byte: ":").map { "\(text[..<$0]) \(text[$0...].dropFirst())" } ?? text
        }
        let server = halves(settings.dnsServer ?? "").filter { $0 != "[" && $0 != "]" }
        let name = target ?? name
        let key = settings.dnsKey.map { "key \(halves($0))\n" } ?? ""
        return
            "server \(server)\n\(key)update \(isPresent ? "add \(name) 60" : "delete \(name)") TXT \"\(value)\"\nsend\n"
    }
}
