import Platform
import Testing

@testable import SSH

@Suite struct SSHHostTests {
    @Test(arguments: [
        ("prod", "-T -- prod clusterctl"), ("jane@m.example:2222/", "-T -l jane -p 2222 -- m.example clusterctl"),
        ("jane@corp.example@prod", "-T -l jane@corp.example -- prod clusterctl"),
        (#"CORP\jane@prod"#, #"-T -l CORP\jane -- prod clusterctl"#),
        ("[2001:db8::1]:22/run/a.sock", "-T -p 22 -- 2001:db8::1 clusterctl --host unix:///run/a.sock"),
    ])
    func anAddressBecomesArgumentsOfSSH(text: String, arguments: String) throws {
        let host = try #require(SSHHost(text))
        #expect(host.command(host.dialCommand).arguments.joined(separator: " ") == arguments + " system dial-stdio")
    }

    @Test(arguments: [
        "", "-oProxyCommand=x", "-l@host", "jane:word@host", "host:0", "host:x", "host/a;b", "host/$(x)", "a b", "[::1",
        "@host",
    ])
    func textThatIsMoreThanANameIsRefused(text: String) { #expect(SSHHost(text[...]) == nil) }
}
