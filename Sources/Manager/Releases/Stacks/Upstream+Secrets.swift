import Channels
import Model
import Planning
import Platform

/// The credentials of a followed repository, which the API takes and never shows.
extension StackSettings.Upstream {
    /// The settings without their credentials.
    var shown: Self {
        var shown = self
        shown.url = shownURL
        shown.token = nil
        shown.sshKey = nil
        shown.apiToken = apiToken.map { _ in "" }
        return shown
    }

    /// What a client has sent, with the stored credentials in place of those that it was not shown. The deploy key and the secret of the
    /// webhook are made once, and stay when the address changes.
    ///
    /// - Throws: `Refusal` if a credential would go to another server than it was given for.
    func completed(from former: Self?) throws(Refusal) -> Self {
        var result = self
        if token == nil {
            guard let former, former.shownURL == url else {
                throw Refusal(.invalid, "a stack needs a token to follow a repository")
            }
            result.url = former.url
            result.token = former.token
        }
        if apiToken == "" {
            guard let former, former.apiURL == apiURL else {
                throw Refusal(.invalid, "the API of the git host has changed. Give its token again")
            }
            result.apiToken = former.apiToken
        }
        result.webhookSecret =
            former?.webhookSecret ?? (token != nil ? Identifier.randomHex(bytes: 20) : nil)
        result.sshKey = former?.sshKey
        result.deployKey = former?.deployKey
        if isSSH, result.sshKey == nil {
            let key = PrivateKey.generate()
            result.sshKey = String(decoding: key.pem, as: UTF8.self)
            result.deployKey = key.authorizedKey
        }
        return result
    }
}
