import GoTemplate
import Platform

/// The values that the Go template in the log option `tag` can use.
public struct LogTag: Sendable {
    private static let dialect = TemplateDialect(
        functions: TemplateFunction.dockerTexts, outputBytes: 64 << 10, work: 16 << 20)

    private let fields: [String: TemplateValue]

    /// - Parameter imageID: with `sha256:`.
    public init(
        id: String, name: String, image: String, imageID: String, arguments: [String],
        labels: [String: String], environment: [String], host: String
    ) {
        let texts: [String: String] = [
            "ID": String(id.prefix(12)), "FullID": id, "ContainerID": id, "Name": name, "ContainerName": "/" + name,
            "ImageID": String((imageID.cut(byte: ":").after ?? "").prefix(12)), "ImageFullID": imageID,
            "ContainerImageID": imageID,
            "ImageName": image, "ContainerImageName": image, "Command": arguments.joined(separator: " "),
            "ContainerEntrypoint": arguments.first ?? "", "Hostname": host, "DaemonName": "docker",
        ]
        let lists: [String: TemplateValue] = [
            "ContainerLabels": .map(labels.mapValues(TemplateValue.text)),
            "ContainerEnv": .list(environment.map(TemplateValue.text)),
            "ContainerArgs": .list(arguments.dropFirst().map(TemplateValue.text)),
        ]
        fields = texts.mapValues(TemplateValue.text).merging(lists) { $1 }
    }

    /// The tag for these values. An absent or empty template gives the short ID.
    public func text(_ template: String?) throws(LogLimits.Refusal) -> String {
        let source = template.flatMap { $0.isEmpty ? nil : $0 } ?? "{{.ID}}"
        do { return try TextTemplate(source, Self.dialect).render(dot: .record(fields)) } catch {
            throw .invalid("invalid log tag: \(error)")
        }
    }
}
