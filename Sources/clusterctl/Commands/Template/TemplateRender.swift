import APIClient
import FoundationEssentials
import GoTemplate
import Platform

/// Writes files from templates, and again whenever what they show changes.
enum TemplateRender: Command {
    private enum Limits {
        /// Changes that follow each other so quickly are one.
        static let quiet = Duration.milliseconds(200)
        static let command = Duration.seconds(60)
    }

    static let syntax = Syntax(
        path: ["template"], summary: "Write files from templates whenever keys or services change",
        positionals: [
            .init(
                "SOURCE:TARGET[:COMMAND]",
                "Template, the file to write, and a shell command to run after each change of that file", .many)
        ],
        options: [
            .flag("once", "Write the files once and exit"),
            .value("wait", "DURATION", "Wait this long after a change for further ones (default 200ms)"),
        ],
        notes: [
            "Templates are written as for consul-template:",
            """
                {{ range service "web" }}server {{ .ID }} {{ .Address }}:{{ .Port }}
                {{ end }}
            """,
            "A file is replaced as a whole and keeps its owner and mode. COMMAND has 60 seconds and does not run if the file "
                + "stays the same. If TARGET is -, the result is printed.",
        ],
        examples: [
            .init(
                "clusterctl template haproxy.tmpl:/etc/haproxy/haproxy.cfg:'systemctl reload haproxy'",
                "Keep HAProxy in sync with the cluster"),
            .init("clusterctl template --once motd.tmpl:-", "Print a rendered template"),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let quiet = try arguments.nanoseconds("wait").map { Duration.nanoseconds($0) } ?? Limits.quiet
        var jobs: [Job] = []
        for text in arguments.positionals {
            let target = try TemplateTarget(text)
            jobs.append(Job(target: target, template: try target.template()))
        }
        let isOnce = arguments.flag("once")
        let data = TemplateData(engine: session.engine) { session.console.warn($0) }
        defer { data.stop() }
        let environment = ProcessInfo.processInfo.environment
        var lastMissing: Set<String> = []
        var wakes = data.changes.wakes.makeAsyncIterator()
        while true {
            let known = try data.known()
            var (used, missing, isComplete) = (Set<TemplateSource>(), Set<String>(), true)
            for index in jobs.indices {
                let reads = TemplateReads(known, environment: environment)
                do {
                    let isDone = try await jobs[index].render(reads, session.console)
                    isComplete = isComplete && isDone
                } catch {
                    if isOnce { throw error }
                    session.console.warn("\(error)")
                }
                used.formUnion(reads.used)
                missing.formUnion(reads.missingKeys)
            }
            if isOnce, isComplete { return }
            if !missing.isSubset(of: lastMissing) {
                let keys = missing.sorted().map(Terminal.harmless).joined(separator: ", ")
                session.console.warn("Waiting for keys that do not exist: \(keys)")
            }
            lastMissing = missing
            data.follow(used)
            guard await wakes.next() != nil else { throw CancellationError() }
            // At the beginning everything comes at once.
            if isComplete { try await Task.sleep(for: quiet) }
        }
    }

    /// One file.
    private struct Job {
        let target: TemplateTarget
        let template: TextTemplate
        var last: String?

        /// - Returns: false if something that it shows is not there yet.
        mutating func render(_ reads: TemplateReads, _ console: Console) async throws -> Bool {
            let text: String?
            do { text = try template.render(reads) } catch { throw Failure("\(target.source), \(error)") }
            guard let text else { return false }
            // What somebody else wrote into the file stays until the data changes.
            if let last, last.hasSameBytes(as: text) { return true }
            if target.path == TemplateTarget.standardOutput {
                console.write(text)
            } else if try target.write(text), let command = target.command {
                let status = try await LocalProgram.run(["sh", "-c", command], limit: Limits.command)
                last = text
                if status != .exited(0) {
                    throw Failure("\(target.path) was written, but '\(command)' failed: \(status)")
                }
            }
            last = text
            return true
        }
    }
}
