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
        extra = [:]
        let names = { (option: String) in (options[option] ?? "").split(byte: ",").map(String.init) }
        let labels = NameSelection(names: names("labels"), pattern: options["labels-regex"])
        for label in labels.among(record.specification.labels.keys) {
            extra[label] = record.specification.labels[label]
        }
        var variables: [String: String] = [:]
        for setting in record.specification.environment {
            let (name, value) = setting.cut(byte: "=")
            variables[String(name)] = value.map(String.init)
        }
        let wanted = NameSelection(names: names("env"), pattern: options["env-regex"])
        for variable in wanted.among(variables.keys) { extra[variable] = variables[variable] }
        tag = ""
        tag = fill(options["tag"] ?? "{{.ID}}")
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
        LogSource(record, options: record.specification.logOptions ?? [:], host: "").extra.sorted { $0.key < $1.key }
            .map { "\(PercentCoding.encode($0.key))=\(PercentCoding.encode($0.value))" }.joined(separator: ",")
    }

    /// Puts in what the placeholders of Docker's log tags stand for.
    private func fill(_ template: String) -> String {
        let digest = imageID.split(byte: ":").last.map(String.init) ?? imageID
        let values = [
            "ID": shortID, "FullID": id, "Name": name, "ImageName": image, "ImageID": String(digest.prefix(12)),
            "ImageFullID": imageID, "DaemonName": "docker",
        ]
        var text = template
        for (name, value) in values.sorted(by: { $0.key < $1.key }) {
            text = text.replacing("{{.\(name)}}", with: value)
        }
        return text
    }
}
