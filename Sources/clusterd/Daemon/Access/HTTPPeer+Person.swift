import Glibc
import HTTP
import Platform

extension HTTPPeer {
    /// The directory service that knows a user's name may be down.
    private static let lookUpLimit: Duration = .seconds(1)
    private static let entryBytes = 16 << 10

    /// Sets `person` for a process at the unix socket: `jane`, `root`, or `jane (as root)` after sudo or su.
    mutating func findPerson(on time: any TimeSource) async {
        guard person == nil, case .local(let user?) = entrance, let process else { return }
        let (results, result) = AsyncStream<String?>.makeStream()
        // Ends with this call.
        let timer = Task {
            try await time.sleep(for: Self.lookUpLimit)
            result.finish()
        }
        defer { timer.cancel() }
        // The lookup cannot be cancelled, so this task may outlive the call.
        Task { result.yield(try? await runOnThread(named: "person") { Self.person(running: process, as: user) }) }
        for await name in results {
            person = name
            return
        }
    }

    /// Blocks. A process of root can claim any name, and could edit the audit log too.
    static func person(running process: Int32, as user: UInt32, in proc: String = "/proc") -> String? {
        guard user == 0 else { return name(of: user) }
        let variables = ((try? Files.read("\(proc)/\(process)/environ", limit: 1 << 20)) ?? []).split(separator: 0)
        let invoker = variables.lazy.compactMap { String(decoding: $0, as: UTF8.self).after(bytes: "SUDO_USER=") }.first
        let login = (try? Files.readText("\(proc)/\(process)/loginuid", limit: 16)).flatMap { UInt32($0.trimmed) }
        let person =
            invoker.flatMap { checked(String($0)) } ?? login.flatMap { $0 == 0 || $0 == .max ? nil : name(of: $0) }
        return person == nil || person == "root" ? "root" : "\(person ?? "") (as root)"
    }

    private static func name(of user: UInt32) -> String? {
        var (entry, buffer) = (passwd(), [CChar](repeating: 0, count: entryBytes))
        var found: UnsafeMutablePointer<passwd>?
        return buffer.withUnsafeMutableBufferPointer { buffer in
            guard let start = buffer.baseAddress, getpwuid_r(user, &entry, start, buffer.count, &found) == 0,
                found != nil
            else {
                return nil
            }
            return checked(String(cString: entry.pw_name))
        }
    }

    /// The name travels in a header.
    private static func checked(_ name: String) -> String? {
        (1...128).contains(name.utf8.count) && name.utf8.allSatisfy { (0x21...0x7E).contains($0) } ? name : nil
    }
}
