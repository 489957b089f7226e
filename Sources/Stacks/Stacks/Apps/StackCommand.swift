import HTTP
import Platform

/// A command of `clusterctl` that a manager runs for the dashboard, with the caller's rights: the body of
/// `POST /cluster/stacks/NAME/command`. The child runs as root, so it gets no option that names a file.
struct StackCommand: Decodable {
    private struct Form {
        /// The words before the caller's options. `STACK` stands for the stack.
        let start: String
        /// The words between `--` and the caller's arguments.
        var end = "STACK"
        var options: Set<String> = []
        var takesArguments = false
        /// Replaces `start` for a plan; nil if the command has none.
        var plan: String?
    }

    static let limit = ProjectBundle.Limits.bytes + (64 << 10)

    private static let forms: [String: Form] = [
        "app install": Form(
            start: "app install --env-file=- --name STACK", end: "", options: ["domain", "label", "yes"],
            takesArguments: true, plan: "app install --env-file=- --name STACK --plan"),
        "app upgrade": Form(start: "app upgrade", options: ["label", "yes"], plan: "app upgrade --plan"),
        "backup restore": Form(
            start: "backup restore --stack STACK", end: "", options: ["backup", "yes"],
            plan: "backup restore --stack STACK --plan"),
        "stack configure": Form(start: "stack configure --token-file=-", options: ["follow", "branch"]),
        "stack deploy": Form(
            start: "stack deploy --bundle=-", options: ["prune", "yes"], plan: "stack plan --bundle=-"),
        "stack edit": Form(start: "stack edit --file=-", options: ["yes"], plan: "stack edit --file=- --plan"),
        "stack edit service": Form(
            start: "stack edit", options: ["service", "image", "label", "set", "reset", "unset", "yes"],
            plan: "stack edit --plan"),
        "stack env set": Form(
            start: "stack env --env-file=-", end: "set STACK",
            options: ["secret", "as-variable", "service", "apply", "yes"],
            plan: "stack env --env-file=- --plan"),
        "stack env unset": Form(
            start: "stack env --yes", end: "unset STACK", options: ["apply", "yes"], takesArguments: true,
            plan: "stack env --plan"),
        "stack restart": Form(start: "stack restart"),
        "stack rm": Form(start: "stack rm", options: ["volumes", "yes"], plan: "stack rm --plan"),
        "stack rollback": Form(
            start: "stack rollback", options: ["to", "with-data", "partial", "yes"], plan: "stack rollback --plan"),
        "stack start": Form(start: "stack start"),
        "stack stop": Form(start: "stack stop"),
        "stack upgrade": Form(start: "stack upgrade", options: ["yes"], plan: "stack upgrade --plan"),
    ]

    let command: String
    /// Each is `--NAME` or `--NAME=VALUE`.
    var options: [String]?
    var arguments: [String]?
    /// The command's standard input.
    var input: String?

    /// The arguments for `clusterctl`.
    func words(for stack: String, isPlan: Bool) throws(HTTPError) -> [String] {
        guard let form = Self.forms[command], let start = isPlan ? form.plan : form.start else {
            throw HTTPError(.badRequest, "a manager does not \(isPlan ? "plan" : "run") '\(command.prefix(40))'")
        }
        let (options, arguments) = (options ?? [], arguments ?? [])
        let isKnown = { (option: String) in
            option.after(bytes: "--").map { form.options.contains(String($0.cut(byte: "=").before)) } ?? false
        }
        guard options.allSatisfy(isKnown), form.takesArguments || arguments.isEmpty,
            !(options + arguments).contains(where: { $0.utf8.contains(0) })
        else { throw HTTPError(.badRequest, "a manager does not run '\(command)' with these options or arguments") }
        let named = { (text: String) in text.words.map { $0 == "STACK" ? stack : String($0) } }
        // An option without its value would take the `--` for it, and the arguments would become options.
        guard !arguments.contains(where: { $0.hasPrefix(bytes: "-") }) else {
            throw HTTPError(.badRequest, "an argument cannot begin with a dash")
        }
        return named(start) + options + ["--"] + named(form.end) + arguments
    }

    enum CodingKeys: String, CodingKey {
        case command = "Command"
        case options = "Options"
        case arguments = "Arguments"
        case input = "Input"
    }
}
