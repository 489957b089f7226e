import Glibc
import Testing

@Suite struct BannedCallsTests {
    /// A piece of code that does not belong in `Sources`, and what to use instead.
    private struct Ban {
        var code: String
        var instead: String
        /// Path prefixes where it is right.
        var except: [String] = []
    }

    private static let isolation = "Sources/Base/Platform/Namespace/ThreadIsolation.swift"
    private static let bans = [
        Ban(
            code: "print(", instead: "Logger, or throw",
            except: ["Sources/clusterd/clusterd/", "Sources/clusterctl/", "Sources/Base/Platform/Terminal/"]),
        Ban(code: "debugPrint(", instead: "Logger"),
        Ban(code: "NSLog(", instead: "Logger"),
        Ban(code: "fatalError(", instead: "throw for input, preconditionFailure for a programmer's error"),
        Ban(code: "try!", instead: "throw, or handle the error"),
        Ban(code: "as!", instead: "as? and an error"),
        Ban(code: "DispatchQueue.global", instead: "EventLoop or runOnThread(named:)"),
        Ban(code: "cl_unshare(", instead: "ThreadIsolation", except: [isolation]),
        Ban(code: "cl_setns(", instead: "ThreadIsolation", except: [isolation]),
        Ban(code: "cl_set_file_owner(", instead: "ThreadIsolation", except: [isolation]),
        Ban(code: "Thread.sleep", instead: "EventLoop.schedule or Task.sleep"),
        Ban(code: "URLSession", instead: "HTTPClient, or libcurl for other people's servers"),
        Ban(code: "JSONEncoder(", instead: "JSON.encode"),
        Ban(code: "JSONDecoder(", instead: "JSON.decode"),
        Ban(code: "Process()", instead: "ChildProcess: Foundation's hangs on grandchildren"),
        // String literals are blanked here: two spaces stand for one as the argument.
        Ban(
            code: "split(separator:  ", instead: "split(byte:) or cut(bytes:): an accent after a separator hides it",
            except: ["Sources/Stacks/Compose/"]),
        Ban(
            code: "whereSeparator: \\.is", instead: "lines or words, which go by bytes",
            except: ["Sources/Containers/Engine/Seccomp/", "Sources/State/Model/Service/TaskPlaceholders.swift"]),
        Ban(code: "FileHandle.standard", instead: "Terminal, or write(2)", except: ["Sources/clusterctl/"]),
    ]

    /// Escapes from checked concurrency, each to be explained by a comment on its line or just above.
    private static let explained = ["@unchecked Sendable", "nonisolated(unsafe)", "Task {", "Task(", "Task.detached"]

    @Test func sourcesUseNothingBanned() {
        var wrong: [String] = []
        for file in Repository.sources {
            for ban in Self.bans where !ban.except.contains(where: { file.path.hasPrefix($0) }) {
                for (index, line) in file.code.enumerated() where contains(line, ban.code) {
                    wrong.append("\(file.path):\(index + 1): \(ban.code) is banned; use \(ban.instead)")
                }
            }
        }
        expectNone(wrong)
    }

    /// These modules take a `TimeSource`, so that their tests move a clock and do not race one.
    @Test func modulesWithAPassedClockUseNoOther() {
        let modules = [
            "Agent", "APIClient", "Builder", "Daemon", "Dashboard", "Engine", "Images", "Proxy", "Registry", "Stacks",
            "Volumes", "Doctor", "Provisioning", "Logins",
        ]
        let clocks = [
            "Task.sleep", "ContinuousClock", "SuspendingClock", "WallClock", "MonotonicClock", "SystemTime(", "Date(",
        ]
        let exceptions = [
            // They create the one clock of the program.
            "Sources/clusterd/Daemon/DaemonCommand.swift", "Sources/clusterd/Daemon/Cleanup/CleanupCommand.swift",
            // It blocks a thread for the milliseconds in which the kernel stops and reaps a process.
            "Sources/Containers/Engine/Interaction/ProcessTree.swift",
        ]
        var wrong: [String] = []
        for file in Repository.sources
        where modules.contains(file.module) && !exceptions.contains(file.path) {
            for (index, line) in file.code.enumerated() {
                if contains(line, "withTimeLimit("), !line.contains(" on: ") {
                    wrong.append("\(file.path):\(index + 1): withTimeLimit needs the TimeSource, as `on:`")
                }
                for clock in clocks where contains(line, clock) {
                    wrong.append(
                        "\(file.path):\(index + 1): \(clock) is banned here; use the TimeSource that is passed in")
                }
            }
        }
        expectNone(wrong)
    }

    /// A label that has only a name would lack its validation, its permissions and its rule for copies.
    @Test func labelsAreSpelledOnlyInTheirDeclarations() {
        let exceptions = [
            "Sources/State/Model/Labels/",
            // DockerAPI is below Model, so two declarations take their names from here.
            "Sources/State/DockerAPI/Host/Isolation.swift",
            // It has a domain name.
            "Sources/State/Model/Proxy/RouteHost.swift",
        ]
        var wrong: [String] = []
        for file in Repository.sources where !exceptions.contains(where: { file.path.hasPrefix($0) }) {
            for (index, line) in file.lines.enumerated() where strstr(line, "\"martlet.") != nil {
                wrong.append("\(file.path):\(index + 1): declare the label in Label+Services.swift, and use that")
            }
        }
        expectNone(wrong)
    }

    /// The whole of Foundation would bring 40 MB of ICU into the programs.
    @Test func sourcesImportFoundationEssentialsOnly() {
        expectNone(Repository.sources.filter { $0.imports.contains { $0.module == "Foundation" } }.map(\.path))
    }

    /// Without `--server`, rsync may detach and offer its files to the network on port 873.
    @Test func rsyncDaemonsUseOnlyTheirStandardInput() {
        let starts = Repository.sources.flatMap { file in
            file.lines.filter { $0.contains("--daemon") }.map { "\(file.path): \($0)" }
        }
        #expect(!starts.isEmpty)
        expectNone(starts.filter { !$0.contains("--server") })
    }

    @Test func escapesAreExplained() {
        var wrong: [String] = []
        for file in Repository.sources {
            for word in Self.explained {
                for (index, line) in file.code.enumerated()
                where contains(line, word) && !file.isExplained(index + 1) {
                    wrong.append("\(file.path):\(index + 1): \(word) without a comment that says why it is right")
                }
            }
        }
        expectNone(wrong)
    }

    @Test func sourcesHaveNoOpenTasks() {
        let words = ["TO" + "DO", "FIX" + "ME", "XX" + "X", "HA" + "CK"]
        var wrong: [String] = []
        for file in Repository.sources + Repository.tests {
            for (index, line) in file.lines.enumerated() {
                for word in words where contains(line, word) && !isInsideWord(line, word) {
                    wrong.append("\(file.path):\(index + 1): \(word)")
                }
            }
        }
        expectNone(wrong)
    }

    /// A reader that ends before its writer does kills it (SIGPIPE), and with `pipefail` the line fails, now and then.
    @Test func scriptsReadPipesToTheirEnd() {
        let folders = ["deploy/", "Tests/Stories/", "Tests/testbed/"]
        var wrong: [String] = []
        for (path, text) in Repository.texts where folders.contains(where: { path.hasPrefix($0) }) {
            for (index, line) in text.split(separator: "\n", omittingEmptySubsequences: false).enumerated()
            where line.contains(#/\| *(?:head\b|grep +-[A-Za-z]*[qm])/#) {
                wrong.append("\(path):\(index + 1): sed -n, or grep >/dev/null, reads all that comes")
            }
        }
        expectNone(wrong)
    }

    @Test func noPackageRegistryIsNamed() {
        let hosts = [
            "crates" + ".io", "pypi" + ".org", "npmjs" + ".", "rubygems" + ".org", "proxy.golang" + ".org",
            "packages." + "debian.org", "deb." + "debian.org", "swiftpackage" + "index",
        ]
        var wrong: [String] = []
        for (path, text) in Repository.texts {
            for host in hosts where strstr(text, host) != nil { wrong.append("\(path): names \(host)") }
        }
        expectNone(wrong)
    }

    /// Whether `code` stands in the line as a call or word of its own, not as the end of a longer name.
    private func contains(_ line: String, _ code: String) -> Bool {
        // Most lines have none of it, and this takes a hundredth of the time.
        guard strstr(line, code) != nil else { return false }
        guard let range = line.firstRange(of: code) else { return false }
        guard range.lowerBound > line.startIndex else { return true }
        let before = line[line.index(before: range.lowerBound)]
        if before.isLetter || before.isNumber || before == "_" {
            return contains(String(line[range.upperBound...]), code)
        }
        return true
    }

    private func isInsideWord(_ line: String, _ word: String) -> Bool {
        guard let range = line.firstRange(of: word), range.upperBound < line.endIndex else { return false }
        return line[range.upperBound].isLetter || line[range.upperBound].isNumber
    }
}
