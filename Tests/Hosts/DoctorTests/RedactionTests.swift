import Testing

@testable import Doctor

@Suite struct RedactionTests {
    @Test(arguments: [
        ("join with SWMTKN-1-abc-def now", "join with REDACTED now"), ("key=SWMKEY-1-a+b/c", "key=REDACTED"),
        ("https://jane:word@git.example/x", "https://REDACTED@git.example/x"),
        (#""https://a.example/hook?key=1" failed"#, #""https://a.example/hook?REDACTED" failed"#),
        (#"error="exec: \"mysql -pWord\": executable file not found""# + "\nnext", "error=\"exec: REDACTED\nnext"),
        ("executable file `mysql -pWord` not found in $PATH", "executable file `REDACTED"),
        ("wrong password open-sesame, debug true", "wrong password REDACTED, debug true"),
    ])
    func secretsAreRemovedFromText(text: String, expected: String) {
        #expect(Redaction(variables: ["PASSWORD=open-sesame", "DEBUG=true", "EMPTY"]).apply(to: text) == expected)
    }
}
