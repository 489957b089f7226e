import Glibc
import Platform

/// A program that `clusterd` runs, and what is lost without it.
struct HelperProgram: Sendable {
    var name: String
    var package: String
    var versionFlag = "--version"
    var oldest: [Int] = []
    /// The features that need it, in the plural.
    var neededFor: String

    static let all = [
        HelperProgram(name: "conmon", package: "conmon", oldest: [2, 0, 31], neededFor: "containers"),
        HelperProgram(
            name: "tini-static", package: "tini-static (tini on Debian 12 and 13)", neededFor: "containers with --init"),
        HelperProgram(name: "haproxy", package: "haproxy", versionFlag: "-v", oldest: [2, 6], neededFor: "routes"),
        HelperProgram(name: "rsync", package: "rsync", oldest: [3, 2, 4], neededFor: "moves of volumes"),
        HelperProgram(name: "btrfs", package: "btrfs-progs", neededFor: "snapshots and copies of volumes"),
        HelperProgram(name: "restic", package: "restic", versionFlag: "version", neededFor: "backups"),
        HelperProgram(name: "git", package: "git", neededFor: "deployments by git push"),
        HelperProgram(name: "wg", package: "wireguard-tools", neededFor: "encrypted networks"),
    ]

    /// The numbers of the first word such as `v2.6.12-1` in a program's output; empty if there is none.
    static func version(in output: String) -> [Int] {
        for word in output.prefix(1000).lines.flatMap(\.words) {
            let digits = word.utf8.drop { $0 == UInt8(ascii: "v") }.prefix { $0.isDigit || $0 == UInt8(ascii: ".") }
            let numbers = String(decoding: digits, as: UTF8.self).split(byte: ".").compactMap { Int($0) }
            if numbers.count > 1 { return numbers }
        }
        return []
    }

    /// The installed version; nil if the program is missing or fails, and empty if a busy host does not run it in time.
    func installedVersion(timeout: Duration = .seconds(10), loop: EventLoop) async -> [Int]? {
        do {
            let output = try await ChildProcess.run(.init(name, [versionFlag]), timeout: timeout, loop: loop)
            return output.status.isSuccess ? Self.version(in: output.stdoutText) : nil
        } catch { return (error as? SystemError)?.errno == ETIMEDOUT ? [] : nil }
    }

    /// Adds the version to a report, and a finding if the program is missing or too old.
    func record(_ version: [Int]?, in report: inout NodeReport) {
        let text = { (numbers: [Int]) in numbers.map(String.init).joined(separator: ".") }
        let severity: Finding.Severity = neededFor == "containers" ? .error : .warning
        guard let version else {
            return report.add(
                severity, .programs, "\(name) is missing, so \(neededFor) do not work",
                advice: "Install the package \(package), then run 'systemctl restart clusterd'.")
        }
        report.programs[name] = text(version)
        guard !version.isEmpty, version.lexicographicallyPrecedes(oldest) else { return }
        report.add(
            severity, .programs, "\(name) \(text(version)) is too old for \(neededFor)",
            advice: "Install \(package) \(text(oldest)) or newer.")
    }
}
