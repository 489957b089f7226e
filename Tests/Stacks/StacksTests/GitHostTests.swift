import HTTP
import Model
import Platform
import TestSupport
import Testing

@testable import APIClient
@testable import Stacks

/// The forms of the three git hosts, as their documents give them. `Tests/Long/git-host` uses a real Gitea.
@Suite struct GitHostTests {
    private static let commit = String(repeating: "a", count: 40)

    private func api(_ url: String, following repository: String = "git@git.test:team/shop.git") -> GitHostAPI? {
        var upstream = StackSettings.Upstream(url: repository, intervalSeconds: 60, token: "")
        upstream.apiURL = url
        return GitHostAPI(upstream, client: GitHostClient(clock: HandClock()))
    }

    @Test(arguments: [
        "file:///etc", "/srv/shop.git", "ext::sh -c id", "-oProxyCommand=id@host:a", "git@-oProxyCommand=id:a",
        "git@host:-a",
        "ssh://git:password@host/a", "ssh://host/a", "git://host/a", "https://host/a b", "",
    ])
    func addressOfAnotherProtocolOrWithAnOptionIsRefused(text: String) { #expect(GitAddress(text) == nil) }

    @Test(
        arguments: [
            ("https://a:b@git.test/team/shop.git", "../lib.git", "https://a:b@git.test/team/lib.git"),
            ("git@git.test:team/shop.git", "https://git.test/other/lib", "git@git.test:other/lib"),
            ("ssh://git@git.test:2222/team/shop", "git@git.test:team/lib.git", "ssh://git@git.test:2222/team/lib.git"),
            ("https://a:b@git.test/team/shop.git", "https://other.test/lib.git", nil),
            ("https://a:b@git.test/team/shop.git", "../../../@other.test/lib", "https://a:b@git.test/@other.test/lib"),
        ] as [(String, String, String?)])
    func submoduleGetsTheCredentialsOnlyOnTheSameHost(parent: String, url: String, result: String?) {
        #expect(GitAddress(parent)?.resolving(url)?.text == result)
    }

    @Test func damagedAddressesAreReadAsTheyAreWrittenOrRefused() async throws {
        let texts = ["https://a:b@git.test:8443/team/shop.git", "git@git.test:team/shop.git", "ssh://git@[::1]:22/a"]
        try await Mutator(texts.map { Array($0.utf8) }, spice: [[64], [58], [45], [47]], seed: 55).feed { bytes, _ in
            guard let address = GitAddress(String(decoding: bytes, as: UTF8.self)) else { return false }
            #expect(GitAddress(address.text) == address && !address.text.hasPrefix("-"))
            return true
        }
    }

    @Test func eachHostHasItsOwnAddressForARepository() {
        #expect(api("https://api.github.com")?.base == "https://api.github.com/repos/team/shop")
        #expect(
            api("https://git.test/api/v4", following: "https://git.test/a/b/c")?.base
                == "https://git.test/api/v4/projects/a%2Fb%2Fc")
        #expect(
            api("https://git.test/git/api/v1", following: "https://git.test/git/a/b")?.base
                == "https://git.test/git/api/v1/repos/a/b")
        #expect(api("https://git.test") == nil)
    }

    @Test(arguments: ["1", "2", "null"]) func pullRequestFromAForkIsLeftOut(source: String) throws {
        let pulls = [
            "v3":
                #"{"head": {"ref": "cart", "sha": "\#(Self.commit)", "repo": {"id": \#(source)}}, "base": {"repo": {"id": 1}}}"#,
            "v4":
                #"{"source_branch": "cart", "sha": "\#(Self.commit)", "source_project_id": \#(source), "target_project_id": 1}"#,
        ]
        for (version, text) in pulls {
            let branch = api("https://git.test/api/\(version)")?.branch(
                of: try JSON.decode(JSONValue.self, from: Array(text.utf8)))
            #expect(branch?.0 == (source == "1" ? "cart" : nil))
        }
    }

    @Test func webhookNeedsTheSecretOrASignatureOfItsBody() {
        // The example of GitHub's page "Validating webhook deliveries".
        let (secret, signature) = (
            "It's a Secret to Everybody", "757107ea0eb2509fc211221cce984b8a37570b6d7586c22c46f4379c8b043e17"
        )
        let isSigned = { (headers: HTTPHeaders, body: String) in
            GitHost.isSigned(headers, body: Array(body.utf8), with: secret)
        }
        #expect(isSigned(["X-Hub-Signature-256": "sha256=" + signature], "Hello, World!"))
        #expect(
            isSigned(["X-Gitea-Signature": signature], "Hello, World!") && isSigned(["X-Gitlab-Token": secret], "any"))
        #expect(!isSigned(["X-Hub-Signature-256": "sha256=" + signature], "Hello, World?"))
        #expect(!isSigned(["X-Gitlab-Token": ""], "") && !isSigned(HTTPHeaders(), ""))
    }
}
