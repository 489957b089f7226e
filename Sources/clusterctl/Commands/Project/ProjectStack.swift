import Compose
import Platform
import Stacks

/// The stack that the commands about an application act on: that of the current directory, or the one that `--stack` names.
enum ProjectStack {
    static let option = Syntax.Option.value(
        "stack", "STACK", "Stack to use, such as a staging copy (default that of the Compose file in this directory)"
    ).also("-a", "--app", "-p", "--project-name")

    /// The stack of the current directory; nil if the directory has no project.
    static var ofDirectory: String? { try? StackFileArguments.naming(Arguments(path: [])).positionals.first }

    static var hasComposeFile: Bool { PushedProject.composeFiles.contains(where: Files.exists) }

    /// Whether the Compose file in this directory has a service with this name.
    static func hasService(_ key: String) -> Bool {
        hasComposeFile && (try? StackFileArguments.projectForName(Arguments(path: [])))?.services.contains(key) == true
    }

    static func name(_ arguments: Arguments) throws -> String {
        if let name = arguments.value("stack") ?? ofDirectory {
            try StackFileArguments.checkName(name)
            return name
        }
        // Reports the error in the file.
        if hasComposeFile { return try StackFileArguments.defaultName(Arguments(path: [])).name }
        throw arguments.usage(
            "this directory has no Compose file. Run the command in the project's directory, or use --stack STACK")
    }

    /// The arguments for a command of `stack`: the stack's name, followed by `rest`.
    static func arguments(_ given: Arguments, _ rest: [String] = []) throws -> Arguments {
        var arguments = given
        arguments.positionals = [try name(given)] + rest
        return arguments
    }
}
