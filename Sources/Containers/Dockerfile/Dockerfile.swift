/// A parsed Dockerfile: the arguments before the first `FROM`, and the stages.
package struct Dockerfile: Equatable, Sendable {
    /// An instruction and where it stands.
    package struct Line: Equatable, Sendable {
        package var number: Int
        /// As it is written, its lines joined.
        package var text: String
        package var instruction: DockerfileInstruction

        package init(number: Int, text: String, instruction: DockerfileInstruction) {
            (self.number, self.text, self.instruction) = (number, text, instruction)
        }
    }

    /// `FROM` and what follows it.
    package struct Stage: Equatable, Sendable {
        package var line: Line
        package var base: DockerfileInstruction.BaseImage
        package var lines: [Line] = []
    }

    package let file: String
    package let escape: UInt8
    package private(set) var arguments: [Line] = []
    package private(set) var stages: [Stage] = []

    /// The names under which a Dockerfile is searched, in this order.
    package static func spellings(of name: String) -> [String] { name == "Dockerfile" ? [name, "dockerfile"] : [name] }

    /// - Parameter file: what errors call it.
    package init(_ bytes: [UInt8], file: String = "Dockerfile") throws(DockerfileError) {
        let source = try DockerfileLines(bytes, file: file)
        self.file = file
        escape = source.escape
        let parser = InstructionParser(escape: escape)
        for statement in source.statements {
            let failure = { DockerfileError(file: file, line: statement.line, message: $0) }
            let instruction: DockerfileInstruction
            do { instruction = try parser.parse(statement) } catch { throw failure(error.description) }
            let line = Line(number: statement.line, text: statement.text, instruction: instruction)
            if case .from(let base) = instruction {
                if let name = base.name, stages.contains(where: { $0.base.name == name }) {
                    throw failure("duplicate name \(name)")
                }
                stages.append(Stage(line: line, base: base))
            } else if !stages.isEmpty {
                stages[stages.count - 1].lines.append(line)
            } else if case .arguments = instruction {
                arguments.append(line)
            } else {
                throw failure("no build stage in current context: the first instruction must be FROM")
            }
        }
        guard !stages.isEmpty else {
            throw DockerfileError(file: file, line: 1, message: "the file has no instructions")
        }
    }

    /// The stage that a name, or a number from 0 on, means.
    package func stage(named name: String) -> Int? {
        stages.firstIndex { $0.base.name == name.lowercased() }
            ?? Int(name).flatMap { stages.indices.contains($0) ? $0 : nil }
    }
}
