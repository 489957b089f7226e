#pragma once
#include <curl/curl.h>
#include <string.h>

// What libcurl spells as variadic functions, which Swift does not import: one function for each type of argument.

typedef size_t (*ccurl_data_function)(char *bytes, size_t size, size_t count, void *context);
typedef int (*ccurl_progress_function)(
    void *context, curl_off_t toDownload, curl_off_t downloaded, curl_off_t toUpload, curl_off_t uploaded);
typedef int (*ccurl_seek_function)(void *context, curl_off_t offset, int origin);

// These are an enum in older headers and plain numbers in newer ones, which Swift imports differently.
static const long CCURL_USESSL_TRY = CURLUSESSL_TRY;
static const long CCURL_USESSL_ALL = CURLUSESSL_ALL;

static inline CURLcode ccurl_set_long(CURL *handle, CURLoption option, long value) {
    return curl_easy_setopt(handle, option, value);
}
static inline CURLcode ccurl_set_size(CURL *handle, CURLoption option, curl_off_t value) {
    return curl_easy_setopt(handle, option, value);
}
// Allows only these protocols (CURLPROTO_*). 181 is CURLOPT_PROTOCOLS, which is deprecated, but libcurl 7.76 of RHEL 9 lacks its successor.
static inline CURLcode ccurl_set_protocols(CURL *handle, long protocols) {
    return curl_easy_setopt(handle, (CURLoption)181, protocols);
}
// libcurl copies the text.
static inline CURLcode ccurl_set_text(CURL *handle, CURLoption option, const char *value) {
    return curl_easy_setopt(handle, option, value);
}
static inline CURLcode ccurl_set_pointer(CURL *handle, CURLoption option, void *value) {
    return curl_easy_setopt(handle, option, value);
}
// libcurl copies the bytes.
static inline CURLcode ccurl_set_blob(CURL *handle, CURLoption option, const void *bytes, size_t length) {
    struct curl_blob blob = {.data = (void *)bytes, .len = length, .flags = CURL_BLOB_COPY};
    return curl_easy_setopt(handle, option, &blob);
}
static inline CURLcode ccurl_set_data_function(CURL *handle, CURLoption option, ccurl_data_function function) {
    return curl_easy_setopt(handle, option, function);
}
static inline CURLcode ccurl_set_progress_function(CURL *handle, ccurl_progress_function function) {
    return curl_easy_setopt(handle, CURLOPT_XFERINFOFUNCTION, function);
}
static inline CURLcode ccurl_set_seek_function(CURL *handle, ccurl_seek_function function) {
    return curl_easy_setopt(handle, CURLOPT_SEEKFUNCTION, function);
}
// The server's own certificate in PEM, after a transfer with CURLOPT_CERTINFO; NULL if there is none. The handle owns the text.
static inline const char *ccurl_get_certificate(CURL *handle) {
    struct curl_certinfo *chain = NULL;
    if (curl_easy_getinfo(handle, CURLINFO_CERTINFO, &chain) != CURLE_OK || !chain || chain->num_of_certs < 1) return NULL;
    for (struct curl_slist *field = chain->certinfo[0]; field; field = field->next)
        if (strncmp(field->data, "Cert:", 5) == 0) return field->data + 5;
    return NULL;
}
// 0 where libcurl does not know.
static inline long ccurl_get_long(CURL *handle, CURLINFO info) {
    long value = 0;
    return curl_easy_getinfo(handle, info, &value) == CURLE_OK ? value : 0;
}
