import FoundationEssentials

/// The Lua script that HAProxy loads, for what its rules cannot do. It is made of the files in the folder `Scripts`.
enum ProxyScript {
    /// The values that the files share with each other and with the rules. `.luacheckrc` lists their names.
    private static let constants = """
        local task_seconds = 30
        local sleeping_map = "\(ProxyMap.sleeping.rawValue)"
        local wake_port = \(SleepRules.wakePort)
        local all_turns = \(SleepRules.turns)
        local turn_seconds = \(SleepRules.turnSeconds)

        """

    static let text =
        ([constants]
        + EmbeddedScripts.files.map { String(decoding: Data(base64Encoded: $0.plain) ?? Data(), as: UTF8.self) })
        .joined(separator: "\n")
}
