import DockerAPI
import HTTP
import Images
import Platform

/// The container of a log line, as log drivers describe it.
struct LogSource: Sendable, Equatable {
    var id: String
    var name: String
    var image: String
    /// With `sha256:` before it.
    var imageID: String
    var command: String
    var createdAt: Timestamp
    var host: String
    /// The option `tag` with its placeholders filled.
    var tag: String
    /// The labels and variables that the options `labels` and `env` name.
    var extra: [String: String]

    var shortID: String { String(id.prefix(12)) }

    init(_ record: ContainerRecord, options: [String: String], host: String) {
        id = record.id
        name = record.name
        image = record.specification.image
        imageID = record.image.description
        command = record.arguments.joined(separator: " ")
        createdAt = record.createdAt
        self.host = host
        extra = LogSettings.attributes(
            options, labels: record.specification.labels, environment: record.specification.environment)
        // Earlier versions accepted any text as a tag.
        tag = (try? LogTag(record, host: host).text(options["tag"])) ?? options["tag"] ?? ""
    }

    /// A program of this host instead of a container.
    init(program: String, process: String, host: String, createdAt: Timestamp) {
        (id, name, command, tag) = (process, program, program, program)
        (image, imageID, extra) = ("", "", [:])
        self.createdAt = createdAt
        self.host = host
    }

    /// `NAME=VALUE,...` as the Engine API writes them: sorted, and each as in a URL.
    static func details(of record: ContainerRecord) -> String {
        let options = record.specification.logOptions ?? [:]
        let source = LogSource(record, options: options, host: LogForwarders.hostname)
        var details = source.extra
        if options["tag"]?.isEmpty == false { details["tag"] = source.tag }
        return details.sorted { $0.key < $1.key }
            .map { "\(PercentCoding.encode($0.key))=\(PercentCoding.encode($0.value))" }.joined(separator: ",")
    }
}

extension LogTag {
    init(_ record: ContainerRecord, host: String) {
        self.init(
            id: record.id, name: record.name, image: record.specification.image, imageID: record.image.description,
            arguments: record.arguments, labels: record.specification.labels,
            environment: record.specification.environment, host: host)
    }
}

extension ContainerRecord {
    /// Checks the log tag of a new container, and takes over the image's variables that its log options name.
    mutating func prepareLog(imageEnvironment: [String]) throws(EngineError) {
        guard let options = specification.logOptions else { return }
        let own = Set(specification.environment.map(ProcessEnvironment.name))
        let named = LogSettings.attributes(options, labels: [:], environment: imageEnvironment)
        specification.environment += named.filter { !own.contains(Array($0.key.utf8)) }.map { "\($0.key)=\($0.value)" }
            .sorted()
        // A service of an earlier version must keep getting tasks, whatever its tag is.
        guard isStandalone, specification.logSettings.driver.forwards else { return }
        do { _ = try LogTag(self, host: "").text(options["tag"]) } catch { throw EngineError(.invalid, "\(error)") }
    }
}
