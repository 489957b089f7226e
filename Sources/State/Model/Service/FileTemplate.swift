import GoTemplate
import Platform

/// A secret or config whose data is a Go template. It can read the placeholders, variables, secrets and configs of its task.
public struct FileTemplate: Sendable {
    /// The only value of `Templating.Name`.
    public static let driver = "golang"

    /// A template that cannot be parsed or rendered.
    public struct Invalid: Error, CustomStringConvertible {
        public let description: String

        fileprivate init(_ name: String, _ reason: String) { description = "invalid template in \(name): \(reason)" }
    }

    private struct Context: TemplateContext {
        let container: ContainerSpec
        let placeholders: TaskPlaceholders
        let contents: [String: [UInt8]]
    }

    private static let dialect = TemplateDialect(
        functions: [
            "secret": file("secret") { $0.secrets }, "config": file("config") { $0.configs },
            "env": TemplateFunction(1...1, "the name of a variable", reading: Context.self) {
                (arguments, task) throws(TemplateProblem) -> TemplateValue in
                let prefix = try arguments[0].text() + "="
                let value = task.container.env?.last { $0.hasPrefix(bytes: prefix) }?.after(bytes: prefix)
                return .text(task.placeholders.expand(variable: String(value ?? "")))
            },
            "join": TemplateFunction(1...100, "a separator and strings") {
                (arguments, _) throws(TemplateProblem) -> TemplateValue in
                try TemplateValue.list(Array(arguments.dropFirst())).joined(by: arguments[0].text())
            },
        ], outputBytes: 2 << 20, work: 8 << 20)

    private let name: String
    private let template: TextTemplate

    /// Parses the data of the secret or config with this name.
    public init(_ data: [UInt8], name: String) throws(Invalid) {
        guard let text = String(validating: data, as: UTF8.self) else { throw Invalid(name, "it is not UTF-8") }
        self.name = name
        do { template = try TextTemplate(text, Self.dialect) } catch { throw Invalid(name, error.description) }
    }

    /// The file for one task.
    ///
    /// - Parameter contents: the data of the task's secrets and configs, by their IDs.
    public func render(for container: ContainerSpec, _ placeholders: TaskPlaceholders, contents: [String: [UInt8]])
        throws(Invalid) -> [UInt8]
    {
        let context = Context(container: container, placeholders: placeholders, contents: contents)
        do { return Array(try template.render(dot: placeholders.fields, in: context).utf8) } catch {
            throw Invalid(name, error.description)
        }
    }

    private static func file(_ kind: String, _ references: @escaping @Sendable (ContainerSpec) -> [FileReference]?)
        -> TemplateFunction
    {
        TemplateFunction(1...1, "the target of a \(kind)", reading: Context.self) {
            (arguments, task) throws(TemplateProblem) -> TemplateValue in
            let (target, known) = (try arguments[0].text(), references(task.container) ?? [])
            guard let id = known.first(where: { $0.file?.name == target })?.id, let data = task.contents[id] else {
                // The argument may be made of a secret, and the message becomes the task's status.
                let targets = known.compactMap(\.file?.name).joined(separator: ", ")
                throw TemplateProblem(
                    "the service has no \(kind) with this target. It has \(targets.isEmpty ? "none" : targets)")
            }
            guard let text = String(validating: data, as: UTF8.self) else {
                throw TemplateProblem("the \(kind) \(target) is not UTF-8")
            }
            return .text(text)
        }
    }
}
