import Platform

extension LogSettings {
    /// The labels and variables that the options `labels`, `env` and their `-regex` forms add to each line.
    ///
    /// - Parameter environment: `NAME=value`.
    public static func attributes(
        _ options: [String: String], labels: [String: String], environment: [String]
    ) -> [String: String] {
        func chosen(by option: String, among values: [String: String]) -> [String: String] {
            let names = Set((options[option] ?? "").split(byte: ",").map(String.init))
            let pattern = options[option + "-regex"].flatMap(expression)
            return values.filter { names.contains($0.key) || pattern?.matches($0.key) == true }
        }
        var variables: [String: String] = [:]
        for setting in environment {
            let (name, value) = setting.cut(byte: "=")
            variables[String(name)] = value.map(String.init)
        }
        return chosen(by: "labels", among: labels).merging(chosen(by: "env", among: variables)) { $1 }
    }
}
